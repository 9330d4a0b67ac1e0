// Tracks open sockets, to count the bytes they receive and to destroy all sockets at once.
import type net from 'node:net'

export interface SocketTracker {
  readonly add: <S extends net.Socket>(socket: S) => S
  readonly bytesRead: () => number
  readonly destroyAll: () => void
}

export function createSocketTracker(): SocketTracker {
  const open = new Set<net.Socket>()
  let closedSocketBytes = 0
  return {
    add(socket) {
      open.add(socket)
      socket.once('close', () => {
        open.delete(socket)
        closedSocketBytes += socket.bytesRead
      })
      return socket
    },
    bytesRead: () => [...open].reduce((sum, socket) => sum + socket.bytesRead, closedSocketBytes),
    destroyAll() {
      for (const socket of open) socket.destroy()
    },
  }
}
