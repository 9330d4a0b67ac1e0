// Machines that take part in a test: each is reached, and told what to do from then on.
import type { Host } from '../../../core/hosts/host.ts'
import { Slots } from '../../../core/jobs/slots.ts'
import { toAppError } from '../../../core/docker/toAppError.ts'
import { openStation, type Station } from './station.ts'

export interface Opened {
  readonly stations: ReadonlyMap<string, Station>
  readonly hosts: ReadonlyMap<string, Host>
  /** Why others take no part. */
  readonly failed: ReadonlyMap<string, string>
}

/** Links that are opened side by side. */
const together = 16
const patienceMs = 20_000

/** @param signal ends them all. Throws only its reason. */
export async function openStations(
  ids: readonly string[],
  hostOf: (id: string, signal: AbortSignal) => Promise<Host>,
  signal: AbortSignal,
): Promise<Opened> {
  const hosts = new Map<string, Host>()
  const failed = new Map<string, string>()
  const stations = new Map<string, Station>()
  const slots = new Slots(together)
  await Promise.all(
    ids.map(async (id) => {
      const release = await slots.take(signal)
      const opening = AbortSignal.any([signal, AbortSignal.timeout(patienceMs)])
      try {
        const host = await hostOf(id, opening)
        stations.set(id, await openStation(host, opening, signal))
        hosts.set(id, host)
      } catch (error) {
        signal.throwIfAborted()
        failed.set(id, toAppError(error, 'Reaching it').message)
      } finally {
        release()
      }
    }),
  )
  return { stations, hosts, failed }
}
