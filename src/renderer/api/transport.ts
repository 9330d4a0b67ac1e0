// Selects the transport: IPC in the desktop app, and otherwise a WebSocket with the access token.
import { AppError } from '#shared/errors.ts'
import type { RpcTransport } from '#shared/rpc/transport.ts'
import { openIpcTransport } from './ipcTransport.ts'
import { takeToken } from './token.ts'
import { openWebSocketTransport } from './webSocketTransport.ts'

/** Called for each connection attempt. Rejects with `rpc.forbidden` if retrying cannot help. */
export type TransportOpener = (signal: AbortSignal) => Promise<RpcTransport>

export function chooseTransport(page: Window): TransportOpener {
  const preload = page.swarmdeckWire
  if (preload !== undefined) return () => Promise.resolve(openIpcTransport(preload))
  const token = takeToken(page)
  return (signal) =>
    token === null
      ? Promise.reject(new AppError('rpc.forbidden', 'This URL does not contain an access token.'))
      : openWebSocketTransport(token, signal)
}
