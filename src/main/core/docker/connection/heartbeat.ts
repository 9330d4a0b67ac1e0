// Pings Docker regularly and reports the connection as dead if neither a response nor any other data arrives.
import { AppError } from '#shared/errors.ts'
import type { EngineLink } from '../transport/engineTransport.ts'
import type { TransportDeps } from '../../dockerEndpoints/transportDeps.ts'
import { toAppError } from '../toAppError.ts'
import { pause } from '#shared/util/pause.ts'

export interface HeartbeatTiming {
  /** The delay between a response and the next ping. */
  readonly intervalMs: number
  /** The maximum time without any incoming data while a ping is pending. */
  readonly silenceMs: number
  /** The ping timeout while other data is arriving, such as a large response on a slow network. */
  readonly timeoutMs: number
}

/** A dead connection is detected within intervalMs + silenceMs. */
export const defaultHeartbeatTiming: HeartbeatTiming = {
  intervalMs: 2500,
  silenceMs: 4500,
  timeoutMs: 30_000,
}

/**
 * The ping timeout after the computer wakes up. It is shorter than usual, because the connection is probably
 * dead.
 */
const RESUME_SILENCE_MS = 2_000

/**
 * Starts pinging Docker and returns a function that stops the pings.
 * @param onBeat Called with the round-trip time of each ping.
 * @param onDead Called once if the connection is dead. The heartbeat then stops.
 * @param options.onResume Subscribes to wake-up and network change events. Each event triggers an extra ping.
 */
export function startHeartbeat(
  link: Pick<EngineLink, 'ping' | 'bytesRead'>,
  onBeat: (latencyMs: number) => void,
  onDead: (error: AppError) => void,
  {
    timing = defaultHeartbeatTiming,
    onResume,
  }: { readonly timing?: HeartbeatTiming; readonly onResume?: TransportDeps['onResume'] } = {},
): () => void {
  const stopped = new AbortController()
  const stop = (): void => {
    stopped.abort()
    unsubscribe?.()
  }
  const fail = (error: unknown): void => {
    if (stopped.signal.aborted) return
    stop()
    onDead(toAppError(error, 'Pinging Docker'))
  }
  const unsubscribe = onResume?.(() => {
    const silenceMs = Math.min(timing.silenceMs, RESUME_SILENCE_MS)
    pingWithWatchdog(link, stopped.signal, { ...timing, silenceMs }).catch(fail)
  })
  runPingLoop(link, onBeat, stopped.signal, timing).catch(fail)
  return stop
}

async function runPingLoop(
  link: Pick<EngineLink, 'ping' | 'bytesRead'>,
  onBeat: (latencyMs: number) => void,
  signal: AbortSignal,
  timing: HeartbeatTiming,
): Promise<void> {
  await pingWithWatchdog(link, signal, timing) // The first ping opens the socket, so ignore its time.
  while (!signal.aborted) {
    const latencyMs = await pingWithWatchdog(link, signal, timing)
    if (signal.aborted) return
    onBeat(latencyMs)
    await pause(timing.intervalMs, signal)
  }
}

/** Fails if no data arrives for too long, but tolerates a response that is queued behind other data. */
async function pingWithWatchdog(
  link: Pick<EngineLink, 'ping' | 'bytesRead'>,
  signal: AbortSignal,
  timing: HeartbeatTiming,
): Promise<number> {
  const watchdog = new AbortController()
  const start = performance.now()
  let bytes = link.bytesRead()
  let lastDataAt = start
  const check = (): void => {
    const now = performance.now()
    if (link.bytesRead() !== bytes) {
      bytes = link.bytesRead()
      lastDataAt = now
    }
    if (now - lastDataAt >= timing.silenceMs || now - start >= timing.timeoutMs)
      watchdog.abort(
        new AppError('link.lost', `Docker has not responded for ${Math.round((now - lastDataAt) / 1000)} s.`),
      )
  }
  // Defer the check with setImmediate, so that a busy event loop reads pending socket data first.
  const timer = setInterval(() => setImmediate(check), Math.min(500, timing.silenceMs / 4))
  try {
    return await link.ping(AbortSignal.any([signal, watchdog.signal]))
  } catch (error) {
    throw watchdog.signal.aborted ? watchdog.signal.reason : error
  } finally {
    clearInterval(timer)
  }
}
