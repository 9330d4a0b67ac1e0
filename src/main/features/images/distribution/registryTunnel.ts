// Connects a node to the registry embedded in Swarmdeck, through a reverse SSH tunnel.
import type { Duplex } from 'node:stream'
import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { Host } from '#core/hosts/host.ts'
import { isPortInUse } from '#core/hosts/reverseForwarding.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'
import { type ImageRegistry } from '#core/store/imageRegistry.ts'
import { encodeRegistryAuth } from '../../registries/index.ts'
import { TUNNEL_PORT, TUNNEL_ADDRESS } from '#shared/apps/localImages.ts'
import { formatRoughDuration } from '#shared/text/times.ts'

/** Retry interval while another transfer is using the node's tunnel port. */
const PORT_RETRY_INTERVAL_MS = 2000

interface TunnelOptions {
  readonly registry: ImageRegistry
  readonly log: (line: string) => void
  /** See `ImageRegistry.serve`. */
  readonly isSkipped?: ((digest: string) => boolean) | undefined
}

/** Keeps the tunnel open while `work` runs. */
export async function withRegistryTunnel<T>(
  host: Host,
  { registry, log, isSkipped }: TunnelOptions,
  signal: AbortSignal,
  work: (engine: Engine, registryAuth: string) => Promise<T>,
): Promise<T> {
  const sockets = new Set<Duplex>()
  const serve = (socket: Duplex): void => {
    sockets.add(socket)
    registry.serve(socket, isSkipped)
  }
  const stop = await openTunnelPort(host, serve, log, signal)
  try {
    const registryAuth = encodeRegistryAuth({ ...registry.login, serveraddress: TUNNEL_ADDRESS })
    return await work(await host.engine(signal), registryAuth)
  } finally {
    stop()
    // Docker could reuse a connection for a later push, which must not skip the same blobs.
    for (const socket of sockets) socket.destroy()
  }
}

const PORT_TIMEOUT_MS = 60 * 60_000

/** Opens the tunnel port on the node. Waits if another image transfer is using the port. */
async function openTunnelPort(
  host: Host,
  serve: (socket: Duplex) => void,
  log: (line: string) => void,
  signal: AbortSignal,
): Promise<() => void> {
  if (host.listen === undefined)
    throw new AppError('ssh.forwardRefused', `${host.address} cannot connect back to Swarmdeck.`)
  let refusals = 0
  const tryListen = async (): Promise<(() => void) | undefined> => {
    try {
      return await host.listen?.(TUNNEL_PORT, serve, signal)
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== 'ssh.forwardRefused') throw error
      // SSH reports the same error for a busy port and for disabled forwarding. Conclude that forwarding is
      // disabled only if the port is free after two failures in a row. After just one, a busy port may have
      // been released before the check.
      refusals = (await isPortInUse(host, TUNNEL_PORT, signal)) ? 0 : refusals + 1
      if (refusals === 2)
        throw new AppError(error.code, `${host.address} does not allow SSH forwarding.`, { cause: error })
      return undefined
    }
  }
  const close = await waitUntil({
    read: tryListen,
    isDone: Boolean,
    onWait: (_, attempt) => {
      if (attempt === 1) log(`Waiting for ${host.address}, which may be receiving another image`)
    },
    intervalMs: PORT_RETRY_INTERVAL_MS,
    timeoutMs: PORT_TIMEOUT_MS,
    signal,
  })
  if (close !== undefined) return close
  throw new AppError(
    'timeout',
    `Port ${TUNNEL_PORT} on ${host.address} was still in use after ${formatRoughDuration(PORT_TIMEOUT_MS)}.`,
    {
      hint: 'Swarmdeck sends images through this port. Wait for any other image transfer to finish, or stop the program that uses the port.',
    },
  )
}
