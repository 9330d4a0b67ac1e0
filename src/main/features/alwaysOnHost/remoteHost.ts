// Connects through an SSH tunnel to a Swarmdeck service on another server, and provides a typed client for
// it.
import { once } from 'node:events'
import net from 'node:net'
import { pipeline } from 'node:stream'
import { WebSocket } from 'ws'
import { contract, type CallOptions, type Client } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { createClient } from '#shared/rpc/client.ts'
import { buildTypedClient } from '#shared/rpc/dispatch.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { Host } from '#core/hosts/host.ts'
import { ScriptLines } from '#core/hosts/scriptOutputLines.ts'
import { listenOnPreferredPort } from '../portForwarding/index.ts'
import { createSocketTransport } from '#core/platform/socketTransport.ts'
import { DEFAULT_SERVICE_PORT, RETIRED_DATA_DIR, STATE_DIR, UNIT_FILE } from '#core/platform/servicePaths.ts'
import { toDesktopUserHeaders } from '#core/platform/desktopUser.ts'

export interface RemoteHost {
  /** The server's hostname. */
  readonly name: string
  /** The user that the service runs as. */
  readonly account: string
  /** The account's public SSH key, or null if it has none. */
  readonly key: string | null
  /** The URL that opens the host's web UI through the SSH tunnel. It includes the access token. */
  readonly uiUrl: string
  readonly client: Client
  close(): void
}

/** Whether a request was interrupted. In that case, the host may or may not have processed it. */
export const isInterruption = (error: unknown): boolean =>
  error instanceof AppError && ['rpc.disconnected', 'cancelled'].includes(error.code)

type Methods<Result> = Record<string, Record<string, (input: unknown, options: CallOptions) => Result>>

/**
 * Adds a timeout to each request. A request fails with the error code `rpc.disconnected` if it times out, or
 * `cancelled` if `signal` aborts.
 */
export function withDeadline(remote: RemoteHost, timeoutMs: number, signal?: AbortSignal): RemoteHost {
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- names and kinds come from the client's own contract
  const methods = remote.client as unknown as Methods<Promise<unknown> & AsyncIterable<unknown>>
  const send = (name: string, input: unknown, callSignal?: AbortSignal) => {
    const [domain = '', verb = ''] = name.split('.')
    const method = methods[domain]?.[verb]
    if (method === undefined) throw new AppError('internal', `There is no method ${name}.`)
    const timeout = abortAfter(timeoutMs)
    const combinedSignal = AbortSignal.any([timeout, signal, callSignal].filter((each) => each !== undefined))
    const fail = (cause: unknown): never => {
      if (!timeout.aborted && !(cause instanceof AppError && cause.code === 'rpc.disconnected')) throw cause
      const message = timeout.aborted
        ? `${remote.name} did not respond within ${timeoutMs / 1000} s.`
        : `The connection to ${remote.name} was lost.`
      throw new AppError('rpc.disconnected', message, {
        hint: `Check that ${remote.name} is running.`,
        cause,
      })
    }
    return { result: method(input, { signal: combinedSignal }), fail }
  }
  const client = buildTypedClient(contract, {
    call: (name, _, input, callSignal) => {
      const { result, fail } = send(name, input, callSignal)
      return result.catch(fail)
    },
    async *listen(name, _, input, callSignal) {
      const { result, fail } = send(name, input, callSignal)
      try {
        yield* result
      } catch (error) {
        fail(error)
      }
    },
  })
  return { ...remote, client }
}

/**
 * Reads the service's settings from the files that `swarmdeck service install` creates. A manual installation
 * is expected to use the same paths.
 */
const READ_INSTALLATION_SCRIPT = `
set -- ${STATE_DIR} ${UNIT_FILE}
[ -s "$1/token" ] || exit 0
[ -e "$2" ] || [ ! -d ${RETIRED_DATA_DIR} ] || { echo "uninstalling yes"; exit 0; }
account=$(sed -n 's/^User=//p' "$2")
home=$(getent passwd "$account" | cut -d: -f6)
echo "account $account"
echo "token $(cat "$1/token")"
echo "port $(sed -n 's/^ExecStart=.* --port \\([0-9]*\\).*/\\1/p' "$2")"
echo "name $(uname -n)"
sed 's/^/key /' "$home/.ssh/id_ed25519.pub" 2>/dev/null || true
`
/** An unresponsive host is detected within two intervals. */
const PING_INTERVAL_MS = 15_000
const CONNECT_TIMEOUT_MS = 20_000

/**
 * Throws AppError `port.closed` if the Swarmdeck service is not running. `ssh.*` and `host.*` errors are passed on.
 * @param user the host records changes under this name instead of its own account
 */
export async function connectRemoteHost(host: Host, signal: AbortSignal, user?: string): Promise<RemoteHost> {
  const shell = await host.shell(signal)
  const lines = new ScriptLines(await shell.runOrThrow(READ_INSTALLATION_SCRIPT, { signal, asRoot: true }))
  const token = lines.first('token')
  if (lines.has('uninstalling'))
    throw new AppError('host.commandFailed', `The uninstall on ${host.address} is not finished.`, {
      hint: 'Open Settings ▸ Always-on host, and run Uninstall again.',
    })
  if (token === '')
    throw new AppError('host.commandFailed', `Swarmdeck is not installed as a service on ${host.address}.`, {
      hint: 'Install it in Settings ▸ Always-on host.',
    })
  const port = Number(lines.first('port')) || DEFAULT_SERVICE_PORT
  const connect = async (connectSignal: AbortSignal) => {
    if (host.connect === undefined)
      throw new AppError(
        'host.noShell',
        `The connection to ${host.address} does not support port forwarding.`,
      )
    return host.connect('127.0.0.1', port, connectSignal)
  }
  try {
    ;(await connect(signal)).destroy()
  } catch (cause) {
    if (!(cause instanceof AppError) || cause.code !== 'port.closed') throw cause
    throw new AppError('port.closed', `Swarmdeck is not running on ${host.address}.`, {
      hint: 'On that server, run: sudo systemctl start swarmdeck',
      cause,
    })
  }

  const sockets = new Set<net.Socket>()
  const server = net.createServer((socket) => {
    sockets.add(socket)
    socket.on('error', () => socket.destroy())
    socket.once('close', () => sockets.delete(socket))
    connect(abortAfter(CONNECT_TIMEOUT_MS)).then(
      (remote) => pipeline(socket, remote, socket, () => remote.destroy()),
      () => socket.destroy(),
    )
  })
  const localPort = await listenOnPreferredPort(server, port)
  const close = (): void => {
    server.close()
    for (const socket of sockets) socket.destroy()
  }
  const address = `127.0.0.1:${localPort}`
  try {
    const webSocket = new WebSocket(`ws://${address}/wire`, ['swarmdeck', `swarmdeck.token.${token}`], {
      headers: user === undefined ? {} : toDesktopUserHeaders(user),
    })
    const transport = createSocketTransport(webSocket, PING_INTERVAL_MS)
    await once(webSocket, 'open', { signal })
    return {
      name: lines.first('name') || host.address,
      account: lines.first('account') || 'root',
      key: lines.first('key') || null,
      uiUrl: `http://${address}/#token=${token}`,
      client: createClient(contract, transport),
      close,
    }
  } catch (cause) {
    close()
    if (signal.aborted) throw signal.reason
    throw new AppError(
      'port.closed',
      `Swarmdeck on ${host.address} rejected the access token from its token file.`,
      {
        hint: 'On that server, run: sudo systemctl restart swarmdeck',
        cause,
      },
    )
  }
}
