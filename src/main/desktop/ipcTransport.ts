// The main-process side of a window's IPC transport. The page sends a session ID with each message, and a new
// ID starts a new transport. The page picks a new ID after a reload or after its transport was closed.
import { ipcMain, type IpcMainEvent, type WebContents } from 'electron'
import { TransportListeners, type RpcTransport } from '#shared/rpc/transport.ts'
import type { Log } from '#core/deps.ts'
import { isAppUrl } from './sessionSecurity.ts'

const FRAME_CHANNEL = 'swarmdeck:frame'
const CLOSED_CHANNEL = 'swarmdeck:closed'

interface Session {
  readonly id: string
  readonly listeners: TransportListeners
  /** Resolves once the backend is ready. Messages from the page are held until then. */
  readonly served: Promise<void>
}

/** Accepts IPC messages only from the window's top-level page, and only if that page belongs to Swarmdeck. */
export function acceptIpcTransports(
  contents: WebContents,
  serve: (transport: RpcTransport) => Promise<void>,
  log: Log,
): void {
  let session: Session | null = null
  let closedId: string | null = null

  const send = (channel: string, id: string, text: string): void => {
    if (!contents.isDestroyed()) contents.send(channel, id, text)
  }
  const close = (reason: string): void => {
    if (session === null) return
    const { id, listeners } = session
    session = null
    closedId = id
    listeners.emitClose(reason)
    send(CLOSED_CHANNEL, id, reason)
  }
  const open = (id: string): Session => {
    close('a new session')
    const listeners = new TransportListeners()
    const served = serve({
      send: (frame) => {
        if (!listeners.closed) send(FRAME_CHANNEL, id, frame)
      },
      onMessage: (listener) => listeners.onMessage(listener),
      onClose: (listener) => listeners.onClose(listener),
      close: (reason = 'closed') => {
        if (session?.id === id) close(reason)
      },
    })
    return (session = { id, listeners, served })
  }
  const receive = ({ sender, senderFrame }: IpcMainEvent, id: unknown, frame: unknown): void => {
    if (sender !== contents) return
    if (senderFrame === null || senderFrame !== contents.mainFrame || !isAppUrl(senderFrame.url)) {
      return log('warn', 'Refused an IPC frame from an untrusted sender', { url: senderFrame?.url ?? null })
    }
    if (typeof id !== 'string' || typeof frame !== 'string') {
      return log('warn', 'Refused an IPC frame that is not text')
    }
    // This message is for a closed transport. The page may have missed the close notice, so send it again.
    if (id === closedId) return send(CLOSED_CHANNEL, id, 'closed')
    const { listeners, served } = session?.id === id ? session : open(id)
    void served.then(() => listeners.emitMessage(frame))
  }

  // Disable the max listeners warning, because each window adds a listener.
  ipcMain.setMaxListeners(0).on(FRAME_CHANNEL, receive)
  contents.on('did-navigate', () => close('the page was left'))
  contents.on('render-process-gone', () => close('the page crashed'))
  contents.once('destroyed', () => {
    ipcMain.off(FRAME_CHANNEL, receive)
    close('the window was closed')
  })
}
