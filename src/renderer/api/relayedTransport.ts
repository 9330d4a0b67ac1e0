// The RPC transport to the always-on host, a Swarmdeck instance on a server. The local backend relays the
// messages over SSH.
import type { Client } from '../../shared/contract/index.ts'
import { AppError, type AppErrorData } from '../../shared/errors.ts'
import { TransportListeners } from '../../shared/rpc/transport.ts'
import { errorData } from './keepStreamOpen.ts'
import type { TransportOpener } from './transport.ts'

/**
 * `port.closed` and `host.otherVersion` are worth retrying, because they occur while the always-on host
 * restarts or updates.
 */
const isTransient = ({ code, retryable }: AppError): boolean =>
  retryable || code === 'port.closed' || code === 'host.otherVersion'

/** @param onError receives the error of each failed attempt, and null after a success */
export const createRelayedTransport =
  (
    { alwaysOn }: Pick<Client, 'alwaysOn'>,
    name: string,
    onError: (error: AppErrorData | null) => void,
  ): TransportOpener =>
  (signal) =>
    new Promise((resolve, reject) => {
      const listeners = new TransportListeners()
      const stop = new AbortController()
      const close = (reason = 'the always-on host is not responding'): void => {
        stop.abort()
        listeners.emitClose(reason)
      }
      const relay = async (): Promise<void> => {
        for await (const item of alwaysOn.wire(
          { name },
          { signal: AbortSignal.any([signal, stop.signal]) },
        )) {
          if ('frames' in item) {
            for (const frame of item.frames) listeners.emitMessage(frame)
            continue
          }
          onError(null)
          resolve({
            send: (frame) => {
              if (!listeners.closed) alwaysOn.send({ id: item.id, frame }).catch(() => close())
            },
            onMessage: (listener) => listeners.onMessage(listener),
            onClose: (listener) => listeners.onClose(listener),
            close,
          })
        }
      }
      relay()
        .catch((error: unknown) => {
          if (stop.signal.aborted) return
          const data = errorData(error)
          const failure = AppError.fromData(data)
          onError(data)
          // After a permanent error, stop retrying by reporting `rpc.forbidden`. Otherwise, the server could
          // ban this computer for repeated failed SSH logins.
          reject(isTransient(failure) ? failure : new AppError('rpc.forbidden', data.message))
        })
        .finally(close)
    })
