import { duplexPair, type Duplex } from 'node:stream'

/**
 * Wraps an SSH channel for Node.js's HTTP client or server. The wrapper closes immediately, whereas a channel waits
 * for the remote side. It also keeps the HTTP server from overwriting `channel.server`, which makes ssh2 throw.
 */
export function toSocket(channel: Duplex): Duplex {
  const [socket, peer] = duplexPair()
  peer.on('error', () => socket.destroy())
  channel.on('error', () => socket.destroy()).once('close', () => peer.end())
  channel.pipe(peer).pipe(channel)
  return socket.once('close', () => channel.unpipe(peer).resume().destroy())
}
