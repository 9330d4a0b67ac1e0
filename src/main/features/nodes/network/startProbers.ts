// Connects to each node in a network test and starts its probe script.
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Host } from '#core/hosts/host.ts'
import { Semaphore } from '#core/jobs/semaphore.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { startProber, type Prober } from './prober.ts'

export interface StartedProbers {
  readonly probers: ReadonlyMap<string, Prober>
  readonly hosts: ReadonlyMap<string, Host>
  /** The nodes on which the probe script could not start. Maps each node ID to the error message. */
  readonly failed: ReadonlyMap<string, string>
}

const MAX_CONCURRENT_CONNECTS = 16
const CONNECT_TIMEOUT_MS = 20_000

/** Throws only if `signal` aborts, which also stops all probe scripts. */
export async function startProbers(
  ids: readonly string[],
  hostOf: (id: string, signal: AbortSignal) => Promise<Host>,
  signal: AbortSignal,
  proto: 'udp' | 'esp' = 'udp',
): Promise<StartedProbers> {
  const hosts = new Map<string, Host>()
  const failed = new Map<string, string>()
  const probers = new Map<string, Prober>()
  const slots = new Semaphore(MAX_CONCURRENT_CONNECTS)
  await Promise.all(
    ids.map(async (id) => {
      const release = await slots.acquire(signal)
      const connectSignal = withTimeout(signal, CONNECT_TIMEOUT_MS)
      try {
        const host = await hostOf(id, connectSignal)
        probers.set(id, await startProber(host, connectSignal, signal, proto))
        hosts.set(id, host)
      } catch (error) {
        signal.throwIfAborted()
        failed.set(id, toAppError(error, 'Connecting to the node').message)
      } finally {
        release()
      }
    }),
  )
  return { probers, hosts, failed }
}
