// Handles closing a window and quitting the app. Asks the user for confirmation before any work is
// interrupted.
import { app, Menu, powerMonitor } from 'electron'
import type { App } from '../app.ts'
import type { AppStatus } from '#core/jobs/appStatus.ts'
import type { Log } from '#core/deps.ts'
import { formatWork } from '#core/jobs/runningWork.ts'
import type { AppWindow } from './appWindow.ts'
import { showMessage } from './dialogs.ts'
import type { StatusTray } from './tray.ts'
import type { Windows } from './windows.ts'
import { readWindowState, updateWindowState } from './windowState.ts'

const MAX_LISTED_OPERATIONS = 8

interface LifecycleDeps {
  readonly application: Promise<App>
  readonly windows: Windows
  readonly tray: StatusTray
  readonly dataDir: string
  readonly log: Log
}

export class Lifecycle {
  readonly #deps: LifecycleDeps
  /** Keeps a second close or quit request from opening a second dialog. */
  #isConfirming = false
  readonly #exiting = new AbortController()
  /** Null until the application has started. */
  #application: App | null = null

  constructor(deps: LifecycleDeps) {
    this.#deps = deps
    deps.application.then(
      (application) => (this.#application = application),
      () => {},
    )
    // Without a listener, Electron quits when the last window closes.
    app.on('window-all-closed', () => {})
    app.on('before-quit', (event) => {
      event.preventDefault()
      this.#runConfirmation(() => this.#confirmQuit())
    })
    // Exit without confirmation on a signal or system shutdown. These handlers replace Electron's, which kill
    // the process on a second signal. Replacing them works only after the app is ready.
    for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP']) process.on(signal, () => this.#exitNow())
    powerMonitor.on('shutdown', (event?: Electron.Event) => {
      event?.preventDefault()
      this.#exitNow()
    })
  }

  /** Aborts once quitting can no longer be canceled. */
  get exiting(): AbortSignal {
    return this.#exiting.signal
  }

  /** On Windows, Electron reports a shutdown or sign-out on each `BrowserWindow` instead of on `powerMonitor`. */
  watchSessionEnd({ native }: AppWindow): void {
    native.on('query-session-end', (event) => {
      if (!this.#application?.status().runningWork.length) return
      event.preventDefault()
      this.#exitNow()
    })
  }

  requestClose(window: AppWindow): void {
    // Treat a window that is closing as already closed. Otherwise, no window would count as the last one when
    // the user chooses "Close all windows" in the taskbar.
    const isLast = this.#deps.windows.all.every((other) => other === window || other.isClosing)
    // On macOS, closing the last window does not quit the app, so no confirmation is needed.
    if (!isLast || process.platform === 'darwin') void window.close()
    else this.#runConfirmation(() => this.#closeLastWindow(window))
  }

  #runConfirmation(question: () => Promise<void>): void {
    if (this.#isConfirming || this.exiting.aborted) return
    this.#isConfirming = true
    question()
      .catch((error: unknown) => this.#deps.log('error', 'Closing failed', { error }))
      .finally(() => (this.#isConfirming = false))
  }

  async #closeLastWindow(window: AppWindow): Promise<void> {
    const { application, tray, dataDir } = this.#deps
    const backgroundWork = describeBackgroundWork((await application).status())
    if (backgroundWork === null) return this.#confirmQuit()

    if (!(await tray.ensureShown())) {
      const choice = await showMessage(window.native, {
        type: 'question',
        message: 'Quit Swarmdeck?',
        detail: `${backgroundWork} only while the app is open. This desktop has no system tray, so minimize the window to keep Swarmdeck running.`,
        buttons: { cancel: 'Cancel', minimize: 'Minimize', quit: 'Quit' },
      })
      if (choice === 'minimize') window.native.minimize()
      if (choice === 'quit') await this.#confirmQuit()
      return
    }
    if (!readWindowState(dataDir).trayNoticeShown) {
      const choice = await showMessage(window.native, {
        type: 'info',
        message: 'Swarmdeck will keep running in the tray',
        detail: `${backgroundWork} while the window is closed. Use the tray icon to reopen the window or to quit.`,
        buttons: { ok: 'OK', quit: 'Quit Instead' },
      })
      if (this.exiting.aborted) return
      if (choice === 'quit') return this.#confirmQuit()
      updateWindowState(dataDir, { trayNoticeShown: true })
    }
    await window.close()
  }

  async #confirmQuit(): Promise<void> {
    const { application, windows } = this.#deps
    const { runningWork } = (await application).status()
    if (runningWork.length > 0) {
      const choice = await showMessage(windows.show().native, {
        type: 'warning',
        message: `Quit while ${runningWork.length === 1 ? 'an operation is' : `${runningWork.length} operations are`} running?`,
        detail: `${listWork(runningWork)}\n\nIf you quit, Swarmdeck cancels the remaining steps and first restarts any service that it stopped or paused. Changes that Docker has already accepted continue on the cluster.`,
        buttons: { cancel: 'Keep Running', quit: 'Quit Anyway' },
      })
      if (choice !== 'quit') return
    }
    const drafts = await (await application).countUnsavedDrafts()
    if (drafts > 0) {
      const choice = await showMessage(windows.show().native, {
        type: 'warning',
        message: `Quit and discard ${drafts === 1 ? 'your draft' : `${drafts} drafts`}?`,
        detail:
          'You have changes that are not deployed. They may contain passwords, so Swarmdeck cannot save them without an unlocked keyring.',
        buttons: { cancel: 'Keep Running', quit: 'Quit Anyway' },
      })
      if (choice !== 'quit') return
    }
    for (const window of windows.all) {
      if (!(await window.close())) return
    }
    await this.#exit({ isUserPresent: true })
  }

  #exitNow(): void {
    void this.#exit({ isUserPresent: false })
  }

  async #exit({ isUserPresent }: { readonly isUserPresent: boolean }): Promise<void> {
    if (this.exiting.aborted) return
    // A signal to the whole process group also kills the helper that launches Chromium's GPU process. After
    // three failed launches, Chromium would abort this process in the middle of the cleanup.
    app.commandLine.appendSwitch('disable-gpu-process-crash-limit')
    this.#exiting.abort()
    const { application, windows, tray, log } = this.#deps
    let exitCode = 1
    try {
      windows.destroyAll()
      Menu.setApplicationMenu(null)
      tray.destroy()
      const running = await application
      const showNotice = () =>
        windows.showNotice(
          'Canceling operations and restarting stopped services. Swarmdeck will quit when this is done.',
        )
      const notice = isUserPresent && running.status().runningWork.length > 0 ? showNotice() : null
      const { unfinished } = await running.close()
      if (unfinished.length === 0) exitCode = 0
      else if (!isUserPresent) process.stderr.write(`${unfinished.join('\n')}\n`)
      else {
        await showMessage(notice?.isDestroyed() === false ? notice : showNotice(), {
          type: 'error',
          message: 'Swarmdeck could not revert all of its temporary changes before quitting',
          detail: unfinished.join('\n\n'),
          buttons: { quit: 'Quit' },
        })
      }
    } catch (error) {
      log('error', 'Shutdown failed', { error })
    } finally {
      app.exit(exitCode)
    }
  }
}

/**
 * Describes the background work that quitting would stop, as in "Swarmdeck runs your rules". The caller
 * completes the sentence. Returns null if there is no background work.
 */
function describeBackgroundWork({ enabledRules, monitoredClusters }: AppStatus): string | null {
  const backgroundWork = [
    ...(enabledRules > 0 ? ['runs your automation rules'] : []),
    ...(monitoredClusters > 0 ? ['checks your clusters for alerts'] : []),
  ]
  return backgroundWork.length === 0 ? null : `Swarmdeck ${backgroundWork.join(' and ')}`
}

function listWork(work: AppStatus['runningWork']): string {
  const lines = work.slice(0, MAX_LISTED_OPERATIONS).map((each) => `• ${formatWork(each)}`)
  const more = work.length - lines.length
  return [...lines, ...(more > 0 ? [`• and ${more} more`] : [])].join('\n')
}
