// Connects through an SSH tunnel to a Swarmdeck service on another server, and provides a typed client for it.
import { once } from 'node:events'
import net from 'node:net'
import { pipeline } from 'node:stream'
import { WebSocket } from 'ws'
import { contract, type CallOptions, type Client } from '../../../shared/contract/index.ts'
import { AppError } from '../../../shared/errors.ts'
import { createClient } from '../../../shared/rpc/client.ts'
import { clientOver } from '../../../shared/rpc/dispatch.ts'
import type { Wire } from '../../../shared/rpc/wire.ts'
import type { Host } from '../../core/hosts/host.ts'
import { listenNear } from '../forwards/index.ts'
import { wireOf } from '../../core/platform/socketWire.ts'

export interface FarHost {
  /** The server's hostname. */
  readonly name: string
  /** The user that the service runs as. */
  readonly account: string
  /** The account's public SSH key, or null if it has none. */
  readonly key: string | null
  /** The local, tunneled URL of the host's web UI, including the token. */
  readonly pages: string
  readonly client: Client
  /** Opens an additional connection. Errors: `rpc.disconnected` */
  wire(): Promise<Wire>
  close(): void
}

/** Whether a request was interrupted, so that its effect on the host is unknown. */
export const isInterruption = (error: unknown): boolean =>
  error instanceof AppError && ['rpc.disconnected', 'cancelled'].includes(error.code)

type Methods<Result> = Record<string, Record<string, (input: unknown, options: CallOptions) => Result>>

/** The same host, with a timeout for each request. Errors: `rpc.disconnected` after the timeout, `cancelled` after `signal`. */
export function withDeadline(far: FarHost, timeoutMs: number, signal?: AbortSignal): FarHost {
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- names and kinds come from the client's own contract
  const methods = far.client as unknown as Methods<Promise<unknown> & AsyncIterable<unknown>>
  const send = (name: string, input: unknown, own?: AbortSignal) => {
    const [domain = '', verb = ''] = name.split('.')
    const method = methods[domain]?.[verb]
    if (method === undefined) throw new AppError('internal', `There is no method ${name}.`)
    const timeout = AbortSignal.timeout(timeoutMs)
    const any = AbortSignal.any([timeout, signal, own].filter((each) => each !== undefined))
    const fail = (cause: unknown): never => {
      if (!timeout.aborted && !(cause instanceof AppError && cause.code === 'rpc.disconnected')) throw cause
      const message = timeout.aborted
        ? `${far.name} did not respond within ${timeoutMs / 1000} s.`
        : `The connection to ${far.name} was lost.`
      throw new AppError('rpc.disconnected', message, { hint: `Check that ${far.name} is running.`, cause })
    }
    return { result: method(input, { signal: any }), fail }
  }
  const client = clientOver(contract, {
    call: (name, _, input, own) => {
      const { result, fail } = send(name, input, own)
      return result.catch(fail)
    },
    async *listen(name, _, input, own) {
      const { result, fail } = send(name, input, own)
      try {
        yield* result
      } catch (error) {
        fail(error)
      }
    },
  })
  return { ...far, client }
}

/** Reads the files that `swarmdeck service install` creates. A manually written unit uses the same folder. */
const readPlace = `
set -- /var/lib/swarmdeck /etc/systemd/system/swarmdeck.service
[ -s "$1/token" ] || exit 0
account=$(sed -n 's/^User=//p' "$2")
home=$(getent passwd "$account" | cut -d: -f6)
echo "account $account"
echo "token $(cat "$1/token")"
echo "port $(sed -n 's/^ExecStart=.* --port \\([0-9]*\\).*/\\1/p' "$2")"
echo "name $(uname -n)"
sed 's/^/key /' "$home/.ssh/id_ed25519.pub" 2>/dev/null || true
`
const usualPort = 7780
/** An unresponsive host is detected within two intervals. */
const pingMs = 15_000
const connectMs = 20_000

/** Errors: `ssh.*`, `host.*`, and `port.closed` if the service is not running. */
export async function reachFarHost(host: Host, signal: AbortSignal): Promise<FarHost> {
  const shell = await host.shell(signal)
  const said = await shell.must(readPlace, { signal, asRoot: true })
  const fact = (name: string): string => new RegExp(`^${name} (.+)$`, 'm').exec(said)?.[1]?.trim() ?? ''
  const token = fact('token')
  if (token === '')
    throw new AppError('host.commandFailed', `Swarmdeck is not installed as a service on ${host.address}.`, {
      hint: 'Run on that server: sudo swarmdeck service install',
    })
  const port = Number(fact('port')) || usualPort
  const connect = async (within: AbortSignal) => {
    if (host.connect === undefined)
      throw new AppError('host.noShell', `Ports cannot be reached through ${host.address}.`)
    return host.connect('127.0.0.1', port, within)
  }
  try {
    ;(await connect(signal)).destroy()
  } catch (cause) {
    if (!(cause instanceof AppError) || cause.code !== 'port.closed') throw cause
    throw new AppError('port.closed', `Swarmdeck is not running on ${host.address}.`, {
      hint: 'Run on that server: sudo systemctl start swarmdeck',
      cause,
    })
  }

  const sockets = new Set<net.Socket>()
  const server = net.createServer((socket) => {
    sockets.add(socket)
    socket.on('error', () => socket.destroy())
    socket.once('close', () => sockets.delete(socket))
    connect(AbortSignal.timeout(connectMs)).then(
      (far) => pipeline(socket, far, socket, () => far.destroy()),
      () => socket.destroy(),
    )
  })
  const localPort = await listenNear(server, port)
  const close = (): void => {
    server.close()
    for (const socket of sockets) socket.destroy()
  }
  const address = `127.0.0.1:${localPort}`
  const openWire = async (within: AbortSignal): Promise<Wire> => {
    const webSocket = new WebSocket(`ws://${address}/wire`, ['swarmdeck', `swarmdeck.token.${token}`])
    const wire = wireOf(webSocket, pingMs)
    await once(webSocket, 'open', { signal: within })
    return wire
  }
  try {
    return {
      name: fact('name') || host.address,
      account: fact('account') || 'root',
      key: fact('key') || null,
      pages: `http://${address}/#token=${token}`,
      client: createClient(contract, await openWire(signal)),
      wire: () =>
        openWire(AbortSignal.timeout(connectMs)).catch((cause: unknown) => {
          throw new AppError('rpc.disconnected', `Swarmdeck on ${host.address} is not responding.`, { cause })
        }),
      close,
    }
  } catch (cause) {
    close()
    if (signal.aborted) throw signal.reason
    throw new AppError('port.closed', `Swarmdeck on ${host.address} does not accept its own token.`, {
      hint: 'Run on that server: sudo systemctl restart swarmdeck',
      cause,
    })
  }
}
