// The transport to the always-on host. The local backend relays its frames over SSH.
import type { Client } from '../../shared/contract/index.ts'
import { AppError, type AppErrorData } from '../../shared/errors.ts'
import { WireListeners } from '../../shared/rpc/wire.ts'
import { errorData } from './followStream.ts'
import type { WireOpener } from './wire.ts'

/** These errors also occur while the service restarts or updates. */
const mayPass = ({ code, retryable }: AppError): boolean =>
  retryable || code === 'port.closed' || code === 'host.otherVersion'

/** @param onError receives the error of each failed attempt, and null after a success */
export const relayedWire =
  (
    { alwaysOn }: Pick<Client, 'alwaysOn'>,
    name: string,
    onTrouble: (error: AppErrorData | null) => void,
  ): WireOpener =>
  (signal) =>
    new Promise((resolve, reject) => {
      const listeners = new WireListeners()
      const stop = new AbortController()
      const close = (reason = 'the always-on host is not responding'): void => {
        stop.abort()
        listeners.emitClose(reason)
      }
      const carry = async (): Promise<void> => {
        for await (const item of alwaysOn.wire(
          { name },
          { signal: AbortSignal.any([signal, stop.signal]) },
        )) {
          if ('frames' in item) {
            for (const frame of item.frames) listeners.emitMessage(frame)
            continue
          }
          onTrouble(null)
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
      carry()
        .catch((error: unknown) => {
          if (stop.signal.aborted) return
          const data = errorData(error)
          const failure = AppError.fromData(data)
          onTrouble(data)
          // Stop retrying, because repeated failed logins can get this computer banned.
          reject(mayPass(failure) ? failure : new AppError('rpc.forbidden', data.message))
        })
        .finally(close)
    })
