// An in-memory transport for tests. Like a real one, it delivers frames asynchronously and in order.
import { TransportListeners, type RpcTransport } from '../../shared/rpc/transport.ts'

/** Each end receives the other's frames one microtask later. */
export function createMemoryTransportPair(): readonly [RpcTransport, RpcTransport] {
  const left = new TransportListeners()
  const right = new TransportListeners()
  return [createEnd(left, right), createEnd(right, left)]
}

function createEnd(own: TransportListeners, other: TransportListeners): RpcTransport {
  return {
    send: (frame) => {
      if (!own.closed) queueMicrotask(() => other.emitMessage(frame))
    },
    onMessage: (listener) => own.onMessage(listener),
    onClose: (listener) => own.onClose(listener),
    close: (reason = 'closed') => {
      own.emitClose(reason)
      queueMicrotask(() => other.emitClose(reason))
    },
  }
}
