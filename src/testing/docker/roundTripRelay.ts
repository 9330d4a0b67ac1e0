// Counts a client's sequential round trips without timing them. The relay holds the server's bytes until both ends
// are idle, and then delivers them together, which is one round trip.
import { once } from 'node:events'
import net from 'node:net'

const TICK_MS = 5

/**
 * Listens on a loopback port. A count is never below the true one, but is too high if an end pauses for longer
 * than `quietMs` while the other's bytes are held. So use the lowest of a few runs.
 * @param quietMs counted in ticks of this process's event loop, so that work in this process is not idle time
 */
export async function startRoundTripRelay(target: { host: string; port: number }, quietMs = 50) {
  const sockets = new Set<net.Socket>()
  /** The server's data that has not been delivered yet. Null means that the server closed the connection. */
  const held: Array<readonly [client: net.Socket, chunk: Buffer | null]> = []
  let trips = 0
  let idleTicks = 0
  const server = net.createServer({ noDelay: true }, (client) => {
    // TCP's handshake.
    trips += 1
    const upstream = net.connect({ ...target, noDelay: true })
    for (const socket of [client, upstream]) {
      sockets.add(socket)
      socket.on('data', () => (idleTicks = 0)).on('error', () => {})
      socket.on('close', () => sockets.delete(socket))
    }
    client.pipe(upstream)
    client.on('close', () => upstream.destroy())
    upstream.on('data', (chunk: Buffer) => held.push([client, chunk]))
    upstream.on('close', () => held.push([client, null]))
  })
  const timer = setInterval(() => {
    idleTicks += 1
    if (idleTicks * TICK_MS < quietMs || held.length === 0) return
    idleTicks = 0
    const due = held.splice(0).filter(([client]) => client.writable)
    if (due.some(([, chunk]) => chunk !== null)) trips += 1
    for (const [client, chunk] of due)
      if (chunk === null) client.end()
      else client.write(chunk)
  }, TICK_MS)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const address = server.address()
  return {
    port: typeof address === 'object' && address ? address.port : 0,
    /** The round trips of all connections so far. */
    countTrips: () => trips,
    [Symbol.dispose]: () => {
      clearInterval(timer)
      for (const socket of sockets) socket.destroy()
      server.close()
    },
  }
}
