// ssh2 writes each SSH packet in several parts. With Nagle's algorithm off, each part would be sent and
// acknowledged as its own TCP segment, which more than doubles the traffic of a small message.
import type { Duplex } from 'node:stream'

/** Sends all writes of one tick together. */
export function batchWrites(socket: Duplex): void {
  const write = socket.write.bind(socket)
  socket.write = (...args: unknown[]) => {
    if (socket.writableCorked === 0) {
      socket.cork()
      process.nextTick(() => socket.uncork())
    }
    return Reflect.apply(write, socket, args) === true
  }
}
