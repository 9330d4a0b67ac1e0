// The desktop app's RPC transport, built on the functions that the preload script exposes.
import { WireListeners, type Wire } from '../../shared/rpc/wire.ts'

/** Exposed on `window` by the preload script. Each transport has its own session, and a reload starts a new one. */
export interface PreloadWire {
  send(session: string, frame: string): void
  onFrame(listener: (session: string, frame: string) => void): () => void
  onClosed(listener: (session: string, reason: string) => void): () => void
}

declare global {
  interface Window {
    readonly swarmdeckWire?: PreloadWire
  }
}

export function openIpcWire(preload: PreloadWire): Wire {
  const session = crypto.randomUUID()
  const listeners = new WireListeners()
  const end = (reason: string): void => {
    stopFrames()
    stopClosed()
    listeners.emitClose(reason)
  }
  const stopFrames = preload.onFrame((of, frame) => {
    if (of === session) listeners.emitMessage(frame)
  })
  const stopClosed = preload.onClosed((of, reason) => {
    if (of === session) end(reason)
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
