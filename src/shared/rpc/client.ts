// The RPC client. Calls return promises, streams return async iterables, and both accept an AbortSignal. If the
// transport closes, everything pending fails with `rpc.disconnected`, and the caller decides whether to retry.
import type { Contract, Stream } from '../contract/defineMethod.ts'
import type { Client } from '../contract/index.ts'
import { AppError } from '../errors.ts'
import { buildTypedClient } from './dispatch.ts'
import { initialCredit } from './flowControl.ts'
import { decodeServerFrame, encodeFrame } from './frames.ts'
import { openSubscription, type Receiver } from './subscription.ts'
import type { RpcTransport } from './transport.ts'

/**
 * Creates a typed client for a contract. A stream opens on its first `next()`, and is canceled by `return()`
 * (leaving the loop) or by the signal.
 */
export function createClient<C extends Contract>(contract: C, transport: RpcTransport): Client<C> {
  const channel = openChannel(transport)
  return buildTypedClient(contract, {
    call: (name, _method, input, signal) => channel.call(name, input, signal),
    listen: (name, method, input, signal) => channel.listen(name, method, input, signal),
  })
}

/** An untyped RPC client for one transport. The reconnecting client opens a channel for each connection. */
export interface Channel {
  call(name: string, input: unknown, signal?: AbortSignal): Promise<unknown>
  listen(name: string, method: Stream, input: unknown, signal?: AbortSignal): AsyncIterable<unknown>
}

export function openChannel(transport: RpcTransport): Channel {
  const receivers = new Map<number, Receiver>()
  let nextId = 1
  let closeError: AppError | null = null

  transport.onMessage((text) => {
    const frame = decodeServerFrame(text)
    if (frame === null) return transport.close('a malformed frame')
    receivers.get(frame.id)?.receive(frame)
  })
  transport.onClose((reason) => {
    closeError = new AppError('rpc.disconnected', `Lost the connection to Swarmdeck: ${reason}.`)
    const waiting = [...receivers.values()]
    receivers.clear()
    for (const each of waiting) each.fail(closeError)
  })

  const call: Channel['call'] = (name, input, signal) =>
    new Promise((resolve, reject) => {
      if (closeError !== null) return reject(closeError)
      if (signal?.aborted === true) return reject(canceledError())
      const id = nextId++
      const frame = encodeFrame({ kind: 'call', id, method: name, input })
      const settle = (): void => {
        receivers.delete(id)
        signal?.removeEventListener('abort', abort)
      }
      const abort = (): void => {
        settle()
        transport.send(encodeFrame({ kind: 'cancel', id }))
        reject(canceledError())
      }
      const fail = (error: AppError): void => {
        settle()
        reject(error)
      }
      const receive: Receiver['receive'] = (frame) => {
        if (frame.kind === 'error') return fail(AppError.fromData(frame.error))
        settle()
        if (frame.kind === 'result') resolve(frame.value)
        else transport.close('a malformed frame')
      }
      receivers.set(id, { receive, fail })
      signal?.addEventListener('abort', abort, { once: true })
      transport.send(frame)
    })

  const listen: Channel['listen'] = (name, method, input, signal) => ({
    [Symbol.asyncIterator]: () => {
      // Assigned when the stream opens. An ID assigned any earlier could arrive after a higher ID, which the
      // server rejects.
      let id = 0
      return openSubscription({
        start: (receiver) => {
          if (closeError !== null) return receiver.fail(closeError)
          id = nextId++
          receivers.set(id, receiver)
          transport.send(
            encodeFrame({ kind: 'listen', id, method: name, input, credit: initialCredit[method.delivery] }),
          )
        },
        grant: () => transport.send(encodeFrame({ kind: 'credit', id, credit: 1 })),
        unregister: () => receivers.delete(id),
        cancel: () => transport.send(encodeFrame({ kind: 'cancel', id })),
        onMalformed: () => transport.close('a malformed frame'),
        signal,
      })
    },
  })

  return { call, listen }
}

const canceledError = (): AppError => new AppError('cancelled', 'The request was canceled.')
