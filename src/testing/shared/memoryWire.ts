// An in-memory transport for tests. Like a real one, it delivers frames asynchronously and in order.
import { WireListeners, type Wire } from '../../shared/rpc/wire.ts'

/** Each end receives the other's frames one microtask later. */
export function memoryWirePair(): readonly [Wire, Wire] {
  const left = new WireListeners()
  const right = new WireListeners()
  return [endOf(left, right), endOf(right, left)]
}

function endOf(own: WireListeners, other: WireListeners): Wire {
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
