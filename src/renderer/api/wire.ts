// Selects the transport: IPC in the desktop app, and otherwise a WebSocket with the access token.
import { AppError } from '../../shared/errors.ts'
import type { Wire } from '../../shared/rpc/wire.ts'
import { openIpcWire } from './ipcWire.ts'
import { takeToken } from './token.ts'
import { openWebSocketWire } from './webSocketWire.ts'

/** Called for each connection attempt. Rejects with `rpc.forbidden` if retrying cannot help. */
export type WireOpener = (signal: AbortSignal) => Promise<Wire>

export function chooseWire(page: Window): WireOpener {
  const preload = page.swarmdeckWire
  if (preload !== undefined) return () => Promise.resolve(openIpcWire(preload))
  const token = takeToken(page)
  return (signal) =>
    token === null
      ? Promise.reject(new AppError('rpc.forbidden', 'This URL does not contain an access token.'))
      : openWebSocketWire(token, signal)
}
