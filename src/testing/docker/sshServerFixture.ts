// An in-process SSH server for cases that are hard to trigger with sshd: prompts, multiple host keys and stalls.
import { once } from 'node:events'
import net from 'node:net'
import { pipeline } from 'node:stream'
import ssh2, { type AuthContext, type ServerChannel } from 'ssh2'
import { endpoint, type Endpoint, type EndpointInput } from '#shared/model/connection.ts'
import { parseHostKey } from '#core/ssh/hostKeys.ts'
import type { FakeEngine } from '../engine/fakeEngine.ts'
import { keyPair } from './keyPairFixture.ts'

export interface SshServer {
  readonly port: number
  readonly hostKeys: readonly string[]
  /** How many clients have connected. */
  clients(): number
  close(): Promise<void>
}

/**
 * @param options.keys the types of host keys to offer, in order of preference
 * @param options.login accepts or rejects each authentication attempt
 * @param options.engine the fake Docker daemon behind forwarded sockets, or its socket. If omitted, forwarding is refused.
 * @param options.socket the daemon's socket path. If omitted, any path works.
 * @param options.command handles each command. The start confirmation, output and exit code are sent in a
 *   single write, to simulate a busy client that receives them all at once.
 */
export async function startSshServer(options: {
  keys?: ReadonlyArray<'ed25519' | 'ecdsa'>
  login: (context: AuthContext) => void
  engine?: Pick<FakeEngine, 'server'> | string
  socket?: string
  command?: (line: string) => { readonly stdout: string; readonly stderr: string; readonly status: number }
  /** The number of sessions to reject before accepting one. */
  refused?: number
  /** If set, the server acts as a jump host that forwards connections only to this loopback port. */
  forwardPort?: number
}): Promise<SshServer> {
  const pairs = (options.keys ?? ['ed25519']).map((type) => keyPair(type))
  const open = new Set<ssh2.Connection>()
  let clients = 0
  const ssh = new ssh2.Server({ hostKeys: pairs.map((pair) => pair.private) }, (client) => {
    clients += 1
    open.add(client)
    client.on('error', () => {})
    client.on('close', () => open.delete(client))
    client.on('authentication', options.login)
    client.on('openssh.streamlocal', (accept, reject, { socketPath }) => {
      if (!options.engine || (options.socket ?? socketPath) !== socketPath) {
        reject()
        return
      }
      const channel: ServerChannel = accept()
      if (typeof options.engine === 'string')
        pipeline(channel, net.connect(options.engine), channel, () => {})
      // An http.Server accepts any duplex stream as a connection.
      else options.engine.server.emit('connection', Object.assign(channel, socketMethods))
    })
    if (options.forwardPort !== undefined)
      client.on('tcpip', (accept, reject, { destPort }) => {
        if (destPort !== options.forwardPort) return reject()
        const channel = accept()
        pipeline(channel, net.connect(destPort, '127.0.0.1'), channel, () => {})
      })
    const { command } = options
    const [socket] = sockets.splice(0)
    if (!command || !socket) return
    let rejectionsLeft = options.refused ?? 0
    client.on('session', (acceptSession, refuse) => {
      if (rejectionsLeft > 0) {
        rejectionsLeft -= 1
        return refuse()
      }
      acceptSession().on('exec', (accept, _reject, { command: line }) => {
        const { stdout, stderr, status } = command(line)
        socket.cork()
        const channel = accept()
        channel.write(stdout)
        channel.stderr.write(stderr)
        channel.exit(status)
        channel.end()
        setImmediate(() => socket.uncork())
      })
    })
  })
  const sockets: net.Socket[] = []
  const server = net.createServer({ noDelay: true }, (socket) => {
    sockets.push(socket)
    ssh.injectSocket(socket)
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const address = server.address()
  return {
    port: typeof address === 'object' && address ? address.port : 0,
    hostKeys: pairs.map((pair) => pair.public.split(' ').slice(0, 2).join(' ')),
    clients: () => clients,
    close: async () => {
      for (const client of open) client.end()
      await new Promise((resolve) => server.close(resolve))
    },
  }
}

/** Returns the `SHA256:…` fingerprint of a public key line such as `ssh-ed25519 AAAA…`. */
export const getKeyFingerprint = (line = ''): string =>
  parseHostKey(Buffer.from(line.split(' ')[1] ?? '', 'base64')).fingerprint

/** Builds an endpoint for the test server. If `hostKeys` is given, the endpoint trusts the first key. */
export const endpointAt = (
  { port, hostKeys }: { readonly port: number; readonly hostKeys?: readonly string[] },
  overrides: Partial<Extract<EndpointInput, { kind: 'ssh' }>> = {},
): Endpoint =>
  endpoint.parse({
    kind: 'ssh',
    host: '127.0.0.1',
    port,
    user: 'me',
    hostKey: hostKeys ? getKeyFingerprint(hostKeys[0]) : null,
    ...overrides,
  })

const noop = function (this: unknown): unknown {
  return this
}
const socketMethods = {
  setTimeout: noop,
  setNoDelay: noop,
  setKeepAlive: noop,
  ref: noop,
  unref: noop,
  destroySoon: noop,
}
