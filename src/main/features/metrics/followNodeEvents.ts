// Metrics keep a connection to each node open. The cluster feed uses it for container events, and polls less.
import { pause } from '#shared/util/pause.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { Host } from '#core/hosts/host.ts'
import type { Reader } from './nodeMetricsReader.ts'

const RETRY_DELAY_MS = 30_000

/** Keeps `follow` running until the returned reader is closed. */
export function withNodeEvents(
  reader: Reader,
  host: Host,
  follow: (engine: Engine, signal: AbortSignal) => Promise<void>,
): Reader {
  if (host.simulated !== undefined) return reader
  const closed = new AbortController()
  const run = async (signal: AbortSignal): Promise<void> => {
    while (!signal.aborted) {
      // Errors need no report, because the feed polls while a stream is missing.
      await host
        .engine(signal)
        .then((engine) => follow(engine, signal))
        .catch(() => {})
      await pause(RETRY_DELAY_MS, signal)
    }
  }
  void run(closed.signal)
  return {
    read: (...args) => reader.read(...args),
    close: () => {
      closed.abort()
      reader.close()
    },
  }
}
