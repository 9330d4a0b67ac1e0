// The desktop app's RPC transport, built on the functions that the preload script exposes.
import { TransportListeners, type RpcTransport } from '#shared/rpc/transport.ts'

/**
 * The functions that the preload script exposes on `window`. `session` is a random ID that identifies one
 * transport, so that a reloaded page ignores messages that were meant for the previous page.
 */
export interface PreloadTransport {
  send(session: string, frame: string): void
  onFrame(listener: (session: string, frame: string) => void): () => void
  onClosed(listener: (session: string, reason: string) => void): () => void
}

declare global {
  interface Window {
    readonly swarmdeckWire?: PreloadTransport & {
      /** Empty unless the user dropped or chose the file. */
      getPath(file: File): string
    }
  }
}

export function openIpcTransport(preload: PreloadTransport): RpcTransport {
  const session = crypto.randomUUID()
  const listeners = new TransportListeners()
  const end = (reason: string): void => {
    stopFrames()
    stopClosed()
    listeners.emitClose(reason)
  }
  const stopFrames = preload.onFrame((sessionId, frame) => {
    if (sessionId === session) listeners.emitMessage(frame)
  })
  const stopClosed = preload.onClosed((sessionId, reason) => {
    if (sessionId === session) end(reason)
  })
  return {
    send: (frame) => {
      if (!listeners.closed) preload.send(session, frame)
    },
    onMessage: (listener) => listeners.onMessage(listener),
    onClose: (listener) => listeners.onClose(listener),
    close: (reason = 'closed by the page') => end(reason),
  }
}
