// Serves the calls on one transport. Canceling a call or closing the transport aborts the handlers' signals.
import type { Contract } from '../contract/defineMethod.ts'
import type { Caller, Handlers } from '../contract/index.ts'
import { AppError } from '../errors.ts'
import { asAppError, callMethod, findMethod, openStream } from './dispatch.ts'
import { Credit, deliver } from './flowControl.ts'
import { decodeClientFrame, encodeFrame, type ClientFrame } from './frames.ts'
import type { RpcTransport } from './transport.ts'

export interface ServeOptions {
  /** Called with the cause of every `internal` error. The cause is never sent to the client. */
  readonly onInternalError?: (method: string, error: unknown) => void
}

interface OpenCall {
  readonly abort: AbortController
  readonly credit: Credit | null
}

type RequestFrame = Extract<ClientFrame, { kind: 'call' | 'listen' }>

/**
 * Serves calls until the transport closes. Returns a function that closes the transport. The transport is
 * also closed if a frame is malformed, is too long, comes from another version, or reuses the ID of an open call.
 */
export function serve<C extends Contract>(
  contract: C,
  handlers: Handlers<C>,
  transport: RpcTransport,
  caller: Caller,
  options: ServeOptions = {},
): () => void {
  const open = new Map<number, OpenCall>()

  const respond = async (frame: RequestFrame, call: OpenCall): Promise<void> => {
    const { id } = frame
    const { signal } = call.abort
    try {
      const found = findMethod(contract, handlers, frame.method)
      const context = { signal, caller }
      if (frame.kind === 'call') {
        const value = await callMethod(found, frame.input, context)
        if (!signal.aborted) transport.send(encodeFrame({ kind: 'result', id, value }))
      } else {
        const { method, source, strip } = openStream(found, frame.input, context)
        const send = (item: unknown): void =>
          transport.send(encodeFrame({ kind: 'item', id, value: strip(item) }))
        await deliver(source, method.delivery, call.credit ?? new Credit(0), send, signal)
        transport.send(encodeFrame({ kind: 'end', id }))
      }
    } catch (error) {
      if (signal.aborted) return
      const appError = asAppError(error, frame.method)
      if (appError.code === 'internal') options.onInternalError?.(frame.method, appError.cause ?? appError)
      transport.send(encodeFrame({ kind: 'error', id, error: appError.toData() }))
    } finally {
      open.delete(id)
    }
  }

  const receive = (text: string): void => {
    const frame = decodeClientFrame(text)
    if (frame === null) return transport.close('a malformed frame')
    switch (frame.kind) {
      case 'call':
      case 'listen': {
        if (open.has(frame.id)) return transport.close('a duplicate request ID')
        const credit = frame.kind === 'listen' ? new Credit(frame.credit) : null
        const call = { abort: new AbortController(), credit }
        open.set(frame.id, call)
        void respond(frame, call)
        return
      }
      // The client may send a credit or cancel frame just as the call finishes, so an unknown ID is not an error.
      case 'credit':
        open.get(frame.id)?.credit?.grant(frame.credit)
        return
      case 'cancel':
        open.get(frame.id)?.abort.abort(new AppError('cancelled', 'The caller canceled the request.'))
        return
    }
  }

  const stopReading = transport.onMessage(receive)
  transport.onClose(() => {
    stopReading()
    for (const call of open.values()) {
      call.abort.abort(new AppError('rpc.disconnected', 'The caller disconnected.'))
    }
    open.clear()
  })
  return () => transport.close('Swarmdeck is shutting down')
}
