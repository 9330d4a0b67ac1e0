// Launches the built app in Electron and controls it with Playwright.
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { _electron, type ElectronApplication, type Page } from '@playwright/test'
import { type Folders, kill, readLogFile, stop } from '../fixtures/browserHost.ts'
import { needsVirtualDisplay } from './display.ts'
import { type DesktopSession, electronFlags } from './session.ts'

/** Quitting can be slow, because the app first restarts any services that a running operation has stopped. */
const QUIT_TIMEOUT_MS = 30_000

export interface LaunchOptions {
  readonly args?: readonly string[]
  readonly env?: Readonly<Record<string, string>>
}

export interface DesktopAppOptions extends LaunchOptions {
  readonly folders: Folders
  readonly actionTimeoutMs?: number
  /** If true, Playwright saves downloads and emits its `download` event. Otherwise the app shows its save dialog. */
  readonly acceptDownloads?: boolean
}

export class DesktopApp {
  readonly session: DesktopSession
  readonly #options: DesktopAppOptions
  /** Contains the home and data folders. */
  readonly #rootDir: string
  #running: { readonly app: ElectronApplication; readonly process: ChildProcess } | undefined
  #output = ''

  constructor(session: DesktopSession, options: DesktopAppOptions) {
    this.session = session
    this.#options = options
    this.#rootDir = dirname(options.folders.home)
    this.#shareCodeCache()
    for (const name of ['bin', 'downloads']) mkdirSync(this.#path(name), { recursive: true })
    writeFileSync(
      this.#path('bin/xdg-open'),
      `#!/bin/sh\nprintf '%s\\n' "$1" >> '${this.#path('opened')}'\n`,
      {
        mode: 0o755,
      },
    )
  }

  /**
   * Starts the app if it is not running, without waiting for a window. `options` apply to this start only. If
   * the app runs as another user, that user is made the owner of the home and data folders.
   */
  async launch(options: LaunchOptions = {}): Promise<ElectronApplication> {
    this.session.giveToUser(this.#rootDir)
    if (this.#running !== undefined) return this.#running.app
    const { playwrightExecutable } = this.session
    const app = await _electron.launch({
      ...(playwrightExecutable !== undefined && { executablePath: playwrightExecutable }),
      // Playwright adds --no-sandbox by default.
      chromiumSandbox: true,
      args: this.#args(options),
      env: this.#env(options),
      cwd: this.#options.folders.home,
      ...(this.#options.acceptDownloads === true && { acceptDownloads: true }),
      // Electron may run as another user, who cannot access Playwright's default artifacts folder.
      artifactsDir: this.#path('downloads'),
    })
    app.context().setDefaultTimeout(this.#options.actionTimeoutMs ?? 30_000)
    // The app handles `beforeunload` itself, so no browser dialog appears. This empty listener stops
    // Playwright from trying to dismiss that dialog.
    app.context().on('dialog', () => {})
    deferEvaluations(app)
    this.#running = { app, process: app.process() }
    this.#recordOutput(app.process())
    app.process().once('exit', () => (this.#running = undefined))
    return app
  }

  /** Starts the app if necessary and opens a route, such as `/c/ID/services`, in its first window at 1280 × 800. */
  async open(route = '/'): Promise<Page> {
    const app = await this.launch()
    const page = app.windows()[0] ?? (await app.waitForEvent('window', { timeout: 60_000 }))
    await page.waitForURL(/^app:/)
    await page.setViewportSize({ width: 1280, height: 800 })
    // Endless animations use a lot of CPU without a GPU. Under Playwright, --force-prefers-reduced-motion has no effect.
    await page.emulateMedia({ reducedMotion: 'reduce' })
    if (route !== '/') await page.evaluate((hash) => (location.hash = hash), route)
    return page
  }

  /**
   * Starts a second process with the same data folder, as if the user had launched the app twice. Resolves to
   * the exit code of that process.
   */
  async launchSecondInstance(options: LaunchOptions = {}): Promise<number | null> {
    const child = this.session.spawn(this.session.runtime.executable, this.#args(options), {
      home: this.#options.folders.home,
      env: this.#env(options),
    })
    this.#recordOutput(child)
    try {
      await once(child, 'exit', { signal: AbortSignal.timeout(60_000) })
      return child.exitCode
    } finally {
      await kill(child)
    }
  }

  /** Returns an empty array if the app is not running. */
  windows(): Page[] {
    return this.#running?.app.windows() ?? []
  }

  /** The URLs and paths that the app has passed to `xdg-open`. Linux only. */
  openedExternally(): string[] {
    const file = this.#path('opened')
    return existsSync(file) ? readFileSync(file, 'utf8').trimEnd().split('\n') : []
  }

  /** Returns the text in the system clipboard. On a virtual display, a separate process reads the clipboard. */
  async clipboardText(): Promise<string> {
    if (!needsVirtualDisplay())
      return await (await this.launch()).evaluate(({ clipboard }) => clipboard.readText())
    const reader = this.session.spawn('xclip', ['-out', '-selection', 'clipboard'], {
      home: this.#options.folders.home,
    })
    const [content] = await Promise.all([text(reader.stdout), once(reader, 'close')])
    return content
  }

  /** Quits with SIGTERM, which never shows a dialog. Playwright's `close` could hang on a confirmation dialog. */
  async stop(): Promise<void> {
    if (this.#running !== undefined) await stop(this.#running.process, QUIT_TIMEOUT_MS)
  }

  async kill(): Promise<void> {
    if (this.#running !== undefined) await kill(this.#running.process)
  }

  /** The app's log file, followed by its stdout and stderr. */
  log(): string {
    return readLogFile(this.#options.folders) + this.#output
  }

  /**
   * Shares Chromium's code cache between all app instances in the session. `#env` does the same for Node's
   * compile cache and XDG_CACHE_HOME. Together, the shared caches cut the CPU time for startup by 25%.
   */
  #shareCodeCache(): void {
    const shared = join(this.session.cacheDir, 'chromium')
    const profile = join(this.#options.folders.data, 'chromium')
    for (const folder of [shared, profile]) mkdirSync(folder, { recursive: true, mode: 0o700 })
    this.session.giveToUser(shared)
    if (!existsSync(join(profile, 'Code Cache'))) symlinkSync(shared, join(profile, 'Code Cache'), 'junction')
  }

  #args({ args = [] }: LaunchOptions): string[] {
    return [
      this.session.appDir,
      ...electronFlags,
      '--data',
      this.#options.folders.data,
      ...(this.#options.args ?? []),
      ...args,
    ]
  }

  #env({ env }: LaunchOptions): Record<string, string> {
    const base = this.session.environment(this.#options.folders.home)
    return {
      ...base,
      NODE_COMPILE_CACHE: join(this.session.cacheDir, 'node'),
      XDG_CACHE_HOME: this.session.cacheDir,
      PATH: this.#path('bin') + delimiter + base.PATH,
      ...this.#options.env,
      ...env,
    }
  }

  #recordOutput(child: ChildProcess): void {
    for (const stream of [child.stdout, child.stderr])
      stream?.on('data', (chunk: Buffer) => (this.#output += chunk.toString()))
    child.once('exit', (code, signal) => (this.#output += `exited: ${code ?? signal}\n`))
  }

  #path(name: string): string {
    return join(this.#rootDir, name)
  }
}

/**
 * Patches `app.evaluate` so that each callback runs from a timer. Without the timer, the debugger interrupts
 * the main process to run the callback, and the result can be garbage collected before Playwright reads it
 * ("Resulting promise was garbage collected").
 */
function deferEvaluations(app: ElectronApplication): void {
  const evaluate = app.evaluate.bind(app)
  const deferred = (run: () => unknown, arg: unknown) =>
    evaluate(
      (electron, [source, value]) =>
        new Promise((resolve) => setTimeout(resolve)).then(() =>
          // oxlint-disable-next-line no-eval, typescript/no-unsafe-call -- Playwright sends functions as source, too
          globalThis.eval(`(${source})`)(electron, value),
        ),
      [run.toString(), arg] as const,
    )
  Object.assign(app, { evaluate: deferred })
}
