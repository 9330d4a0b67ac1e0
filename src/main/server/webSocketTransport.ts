// The server side of the RPC transport for browsers. Each page opens one WebSocket. The page sends its token
// as a subprotocol, because a token in the URL could end up in logs.
import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { WebSocketServer } from 'ws'
import { MAX_CLIENT_FRAME_LENGTH } from '#shared/rpc/frames.ts'
import type { RpcTransport } from '#shared/rpc/transport.ts'
import { createSocketTransport } from '#core/platform/socketTransport.ts'

const protocol = 'swarmdeck'
const tokenPrefix = 'swarmdeck.token.'

export interface WebSocketTransports {
  /** The caller must have checked Host and Origin. Responds with 401 if the token is invalid. */
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void
  /** Terminates all connections. */
  close(): void
}

/**
 * @param authenticate returns null for an invalid token. It receives a `disconnect` function that closes
 * the connection.
 * @param onConnect called for each new connection, with the session from `authenticate`
 */
export function acceptWebSocketTransports<Session extends { readonly leave: () => void }>(
  authenticate: (token: string, request: IncomingMessage, disconnect: () => void) => Session | null,
  onConnect: (transport: RpcTransport, session: Session) => void,
): WebSocketTransports {
  const server = new WebSocketServer({
    noServer: true,
    maxPayload: MAX_CLIENT_FRAME_LENGTH,
    // The client sends its token as a second subprotocol. Never select that one, or the response would echo
    // the token.
    handleProtocols: (offered) => (offered.has(protocol) ? protocol : false),
  })
  return {
    upgrade(request, socket, head) {
      const presentedToken = offeredToken(request.headers['sec-websocket-protocol'])
      const session =
        presentedToken === null ? null : authenticate(presentedToken, request, () => socket.destroy())
      if (session === null) return rejectUpgrade(socket, '401 Unauthorized')
      socket.once('close', session.leave)
      server.handleUpgrade(request, socket, head, (webSocket) =>
        onConnect(createSocketTransport(webSocket), session),
      )
    },
    close() {
      for (const webSocket of server.clients) webSocket.terminate()
      server.close()
    },
  }
}

export function rejectUpgrade(socket: Duplex, status: string): void {
  socket.on('error', () => {})
  socket.end(`HTTP/1.1 ${status}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`)
}

function offeredToken(header: string | undefined): string | null {
  const offered = (header ?? '').split(',').map((each) => each.trim())
  return offered.find((each) => each.startsWith(tokenPrefix))?.slice(tokenPrefix.length) ?? null
}
