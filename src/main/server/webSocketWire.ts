// The browser host's end of the wires: one WebSocket a page. The token travels as a subprotocol, not in the address.
import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { WebSocketServer } from 'ws'
import { maxClientFrameLength } from '../../shared/rpc/frames.ts'
import type { Wire } from '../../shared/rpc/wire.ts'
import { wireOf } from '../core/platform/socketWire.ts'

const protocol = 'swarmdeck'
const tokenPrefix = 'swarmdeck.token.'

export interface WebSocketWires {
  /** Takes over a request to upgrade, whose Host and Origin were found right; answers 401 to a token that does not let in. */
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void
  /** Cuts every wire. */
  close(): void
}

/**
 * @param enter lets a token in, or answers null; its `end` cuts the wire
 * @param onWire told of each wire, with what `enter` answered
 */
export function acceptWebSocketWires<Visit extends { readonly leave: () => void }>(
  enter: (token: string, request: IncomingMessage, end: () => void) => Visit | null,
  onWire: (wire: Wire, visit: Visit) => void,
): WebSocketWires {
  const server = new WebSocketServer({
    noServer: true,
    maxPayload: maxClientFrameLength,
    // Never echo the token: only the plain name is ever chosen.
    handleProtocols: (offered) => (offered.has(protocol) ? protocol : false),
  })
  return {
    upgrade(request, socket, head) {
      const given = offeredToken(request.headers['sec-websocket-protocol'])
      const visit = given === null ? null : enter(given, request, () => socket.destroy())
      if (visit === null) return refuseUpgrade(socket, '401 Unauthorized')
      socket.once('close', visit.leave)
      server.handleUpgrade(request, socket, head, (webSocket) => onWire(wireOf(webSocket), visit))
    },
    close() {
      for (const webSocket of server.clients) webSocket.terminate()
      server.close()
    },
  }
}

/** Ends a request to upgrade with a plain status. */
export function refuseUpgrade(socket: Duplex, status: string): void {
  socket.on('error', () => {})
  socket.end(`HTTP/1.1 ${status}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`)
}

function offeredToken(header: string | undefined): string | null {
  const offered = (header ?? '').split(',').map((each) => each.trim())
  return offered.find((each) => each.startsWith(tokenPrefix))?.slice(tokenPrefix.length) ?? null
}
