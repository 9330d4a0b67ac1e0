// Waits until a connection is ready, and then returns its engine. Throws if the connection fails.
import { AppError } from '#shared/errors.ts'
import type { LinkState } from '#shared/model/connection.ts'
import type { Engine } from '../engine.ts'
import { toAppError } from '../toAppError.ts'

interface Waitable {
  readonly state: LinkState
  onState(listener: (state: LinkState) => void): () => void
  connect(): void
  engine(): Engine
}

/**
 * How long to wait for a lost connection to recover. This covers a Docker restart, so that requests made during
 * the restart succeed.
 */
const RECONNECT_GRACE_MS = 5000

/** A wait for the SSH agent, a slow login or the connection budget has its own timeout. */
const isWaiting = (state: LinkState): boolean => state.state === 'connecting' && state.waiting !== undefined

/** @throws AppError see EngineConnection.ready */
export function waitUntilReady(
  connection: Waitable,
  signal: AbortSignal,
  timeoutMs = 10_000,
): Promise<Engine> {
  return new Promise((resolve, reject) => {
    const cleanUp = (): void => {
      clearTimeout(timer)
      clearTimeout(graceTimer)
      stopListening()
      signal.removeEventListener('abort', onAbort)
    }
    let wasWaiting = isWaiting(connection.state)
    const handleState = (state: LinkState): void => {
      if (wasWaiting) timer.refresh()
      wasWaiting = isWaiting(state)
      if (state.state !== 'connected' && state.state !== 'failed' && state.state !== 'reconnecting') return
      if (state.state === 'reconnecting') {
        const remainingMs = Date.parse(state.since) + RECONNECT_GRACE_MS - Date.now()
        if (remainingMs > 0) {
          clearTimeout(graceTimer)
          graceTimer = setTimeout(() => handleState(connection.state), remainingMs)
          return
        }
      }
      cleanUp()
      if (state.state === 'failed') return reject(AppError.fromData(state.error))
      try {
        resolve(connection.engine()) // Throws link.lost while reconnecting.
      } catch (error) {
        reject(toAppError(error, 'Connecting'))
      }
    }
    const onAbort = (): void => {
      cleanUp()
      reject(toAppError(signal.reason, 'Connecting'))
    }
    const timer = setTimeout(() => {
      if (isWaiting(connection.state)) return
      cleanUp()
      reject(
        connection.state.state === 'asking'
          ? new AppError(
              'connection.notConnected',
              'The server is waiting for a response to its login prompt.',
              {
                hint: 'Answer the login prompt in Swarmdeck.',
              },
            )
          : new AppError('timeout', `The connection timed out after ${timeoutMs / 1000} s.`),
      )
    }, timeoutMs)
    let graceTimer: NodeJS.Timeout | undefined
    let stopListening = (): void => {}
    signal.addEventListener('abort', onAbort, { once: true })
    if (signal.aborted) return onAbort()
    const { state } = connection.state
    if (state === 'connected') return handleState(connection.state)
    stopListening = connection.onState(handleState)
    if (state === 'reconnecting') handleState(connection.state)
    if (state === 'idle' || state === 'failed') connection.connect()
  })
}
