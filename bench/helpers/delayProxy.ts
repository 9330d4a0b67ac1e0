// A standalone TCP proxy that delays all data in both directions.
// The first argument is the one-way delay in milliseconds. The other arguments are targets, as host:port.
// The special target `echo` sends all data back to the client.
// The proxy listens on one local port per target, and prints these ports in order as a JSON array.
import net from 'node:net'

const [delay = '0', ...targets] = process.argv.slice(2)
const oneWayMs = Number(delay)

/** Forwards data between two sockets with a delay of `ms`. If `from` closes or fails, `to` is closed too. */
function forward(from: net.Socket, to: net.Socket, ms: number): void {
  const later = (callback: () => void): void => {
    if (ms === 0) callback()
    else setTimeout(callback, ms)
  }
  from.on('data', (chunk) => later(() => !to.destroyed && to.write(chunk)))
  from.on('end', () => later(() => to.end()))
  from.on('error', () => to.destroy())
  from.on('close', () => later(() => to.destroySoon()))
}

const servers = targets.map((target) =>
  net.createServer({ noDelay: true, allowHalfOpen: true }, (client) => {
    if (target === 'echo') {
      client.on('error', () => {})
      client.on('data', (chunk) =>
        setTimeout(() => setTimeout(() => client.write(chunk), oneWayMs), oneWayMs),
      )
      return
    }
    const [host = '', port = ''] = target.split(':')
    const server = net.connect({ host, port: Number(port), noDelay: true, allowHalfOpen: true })
    forward(client, server, oneWayMs)
    forward(server, client, oneWayMs)
  }),
)

const ports = await Promise.all(
  servers.map(
    (server) =>
      new Promise<number>((resolve) =>
        server.listen(0, '127.0.0.1', () => {
          const address = server.address()
          resolve(typeof address === 'object' && address ? address.port : 0)
        }),
      ),
  ),
)
console.log(JSON.stringify(ports))
// Exit when the parent does.
process.stdin.on('end', () => process.exit(0)).resume()
