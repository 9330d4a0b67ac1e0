// An in-memory transport for tests. Like a real one, it delivers frames asynchronously and in order.
import { TransportListeners, type RpcTransport } from '#shared/rpc/transport.ts'

/** Each end receives the other's frames one microtask later. */
export function createMemoryTransportPair(): readonly [RpcTransport, RpcTransport] {
  const left = new TransportListeners()
  const right = new TransportListeners()
  return [createEnd(left, right), createEnd(right, left)]
}

function createEnd(local: TransportListeners, remote: TransportListeners): RpcTransport {
  return {
    send: (frame) => {
      if (!local.closed) queueMicrotask(() => remote.emitMessage(frame))
    },
    onMessage: (listener) => local.onMessage(listener),
    onClose: (listener) => local.onClose(listener),
    close: (reason = 'closed') => {
      local.emitClose(reason)
      queueMicrotask(() => remote.emitClose(reason))
    },
  }
}
