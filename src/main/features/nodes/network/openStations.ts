// Connects to each node in a network test and starts its probe script.
import type { Host } from '../../../core/hosts/host.ts'
import { Slots } from '../../../core/jobs/slots.ts'
import { toAppError } from '../../../core/docker/toAppError.ts'
import { openStation, type Station } from './station.ts'

export interface Opened {
  readonly stations: ReadonlyMap<string, Station>
  readonly hosts: ReadonlyMap<string, Host>
  /** Error messages for the nodes that cannot take part, by id. */
  readonly failed: ReadonlyMap<string, string>
}

const together = 16
const patienceMs = 20_000

/** @param signal stops all probe scripts. Only its abort reason is thrown. */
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
        failed.set(id, toAppError(error, 'Connecting to the node').message)
      } finally {
        release()
      }
    }),
  )
  return { stations, hosts, failed }
}
