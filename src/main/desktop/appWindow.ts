// Wraps one app window. Tracks its page and unsaved changes, and sends events from the main process to the
// page.
import { EventEmitter, once } from 'node:events'
import type { BrowserWindow } from 'electron'
import type { DesktopEvent } from '#shared/contract/desktop.ts'
import type { Log } from '#core/deps.ts'
import { showMessage } from './dialogs.ts'

export class AppWindow {
  readonly native: BrowserWindow
  readonly #queue: DesktopEvent[] = []
  readonly #queued = new EventEmitter()
  /** Set while `close` waits for the page to allow or block unloading. */
  #onCloseRefused: (() => void) | null = null
  #discardsChanges = false

  /**
   * @param onCloseRequest called when the user tries to close the window. The window does not close
   * automatically.
   */
  constructor(native: BrowserWindow, onCloseRequest: () => void, log: Log) {
    this.native = native
    native.on('close', (event) => {
      if (this.isClosing) return
      event.preventDefault()
      onCloseRequest()
    })
    native.on('unresponsive', () => {
      if (this.isClosing) native.destroy()
    })
    // Handle the mouse's back and forward buttons.
    native.on('app-command', (_event, command) => {
      if (command === 'browser-backward') this.send({ kind: 'menu', command: 'back' })
      if (command === 'browser-forward') this.send({ kind: 'menu', command: 'forward' })
    })
    native.webContents.on('will-prevent-unload', (event) => {
      // Despite its name, `preventDefault` lets the page unload here. It tells Electron to ignore the page's
      // `beforeunload` handler.
      if (this.#discardsChanges) event.preventDefault()
      else void this.#confirmDiscard()
      this.#discardsChanges = false
    })
    native.webContents.on('render-process-gone', (_event, { reason, exitCode }) => {
      if (reason === 'clean-exit') return
      log('error', 'The page crashed', { reason, exitCode })
      void this.#offerReload(reason)
    })
  }

  get isClosing(): boolean {
    return this.#onCloseRefused !== null
  }

  focus(): void {
    if (this.native.isMinimized()) this.native.restore()
    this.native.show()
    this.native.focus()
  }

  /** Resolves to false if the page has unsaved changes and the user chooses not to discard them. */
  close(): Promise<boolean> {
    if (this.native.isDestroyed()) return Promise.resolve(true)
    return new Promise((resolve) => {
      const onClosed = (): void => resolve(true)
      this.native.once('closed', onClosed)
      this.#onCloseRefused = () => {
        this.#onCloseRefused = null
        this.native.off('closed', onClosed)
        resolve(false)
      }
      this.native.close()
    })
  }

  send(event: DesktopEvent): void {
    this.#queue.push(event)
    this.#queued.emit('event')
  }

  async *events(signal: AbortSignal): AsyncGenerator<DesktopEvent> {
    while (!signal.aborted) {
      const event = this.#queue.shift()
      if (event !== undefined) yield event
      else await once(this.#queued, 'event', { signal }).catch(() => {})
    }
  }

  /**
   * Asks whether to discard unsaved changes. If the user agrees, retries the close or reload. The first
   * attempt was blocked because Electron cannot wait for an asynchronous dialog, and a synchronous one would
   * freeze the main process.
   */
  async #confirmDiscard(): Promise<void> {
    const choice = await showMessage(this.native, {
      type: 'question',
      message: 'Discard the changes on this page?',
      buttons: { keep: 'Keep Editing', discard: 'Discard' },
    })
    if (this.native.isDestroyed()) return
    if (choice !== 'discard') return this.#onCloseRefused?.()
    if (this.isClosing) return this.native.destroy()
    this.#discardsChanges = true
    this.native.webContents.reload()
  }

  async #offerReload(reason: string): Promise<void> {
    const choice = await showMessage(this.native, {
      type: 'error',
      message: reason === 'oom' ? 'This window ran out of memory' : 'This window crashed',
      detail: 'Operations, automation rules and terminals are still running, and your drafts are kept.',
      buttons: { reload: 'Reload', close: 'Close Window' },
    })
    if (this.native.isDestroyed()) return
    if (choice === 'close') this.native.close()
    else this.native.webContents.reload()
  }
}
