// Creates windows and tracks which window was focused last.
import { join } from 'node:path'
import { BrowserWindow, Menu, nativeTheme, screen, type BrowserWindowConstructorOptions } from 'electron'
import type { DesktopEvent } from '#shared/contract/desktop.ts'
import type { Log } from '#core/deps.ts'
import { AppWindow } from './appWindow.ts'
import { openInBrowser } from './dialogs.ts'
import { contextMenuTemplate } from './menu.ts'
import { APP_ORIGIN, isAppUrl, restrictNavigation, SECURE_PREFERENCES } from './sessionSecurity.ts'
import {
  fitBounds,
  MIN_SIZE,
  readLaunchRoute,
  readWindowState,
  rememberCluster,
  updateWindowState,
} from './windowState.ts'

/** A new window is offset from the current one, so that both stay visible. */
const CASCADE_PX = 28

interface WindowsDeps {
  readonly dataDir: string
  /** The folder of the built bundles. */
  readonly outDir: string
  readonly log: Log
  readonly onOpened: (window: AppWindow) => void
  readonly onCloseRequest: (window: AppWindow) => void
}

export class Windows {
  readonly #deps: WindowsDeps
  /** The most recently focused window is last. */
  #open: AppWindow[] = []
  /** Events that occurred while no window was open. */
  readonly #pending: DesktopEvent[] = []
  /** The route of the first window, or of a window that is reopened from the tray. */
  #lastRoute: string
  #manual: BrowserWindow | null = null

  constructor(deps: WindowsDeps) {
    this.#deps = deps
    this.#lastRoute = readLaunchRoute(deps.dataDir)
    nativeTheme.themeSource = readWindowState(deps.dataDir).theme ?? 'system'
  }

  setTheme(theme: typeof nativeTheme.themeSource): void {
    if (nativeTheme.themeSource === theme) return
    nativeTheme.themeSource = theme
    updateWindowState(this.#deps.dataDir, { theme })
  }

  get all(): readonly AppWindow[] {
    return this.#open
  }

  /** @param route the part of the URL after `#` */
  open(route = this.#lastRoute): AppWindow {
    const { dataDir, outDir, log, onOpened, onCloseRequest } = this.#deps
    const saved = readWindowState(dataDir)
    const current = this.#open.at(-1)?.native.getNormalBounds()
    const bounds = current && { ...current, x: current.x + CASCADE_PX, y: current.y + CASCADE_PX }
    const workAreas = [screen.getPrimaryDisplay(), ...screen.getAllDisplays()].map((each) => each.workArea)
    const native = this.#create({
      ...fitBounds(bounds ?? saved.bounds, workAreas),
      minWidth: MIN_SIZE.width,
      minHeight: MIN_SIZE.height,
      webPreferences: { preload: join(outDir, 'preload', 'index.cjs') },
    })
    if (saved.maximized && current === undefined) native.maximize()

    const window: AppWindow = new AppWindow(native, () => onCloseRequest(window), log)
    const others = (): AppWindow[] => this.#open.filter((each) => each !== window)
    this.#open = [...this.#open, window]
    native.on('focus', () => (this.#open = [...others(), window]))
    native.on('closed', () => (this.#open = others()))
    native.on('close', () => this.#saveState(native))
    native.webContents.on('did-navigate-in-page', (_event, url) => rememberCluster(dataDir, routeOf(url)))
    for (const event of this.#pending.splice(0)) window.send(event)
    onOpened(window)
    native
      .loadURL(`${APP_ORIGIN}/#${route}`)
      // Closing or reloading the window aborts the page load. That is not an error, so log it at debug level.
      .catch((error: unknown) => log('debug', 'The page did not finish loading', { error }))
    return window
  }

  /** Brings the current window to the front, or opens one. */
  show(): AppWindow {
    const window = this.#open.at(-1) ?? this.open()
    window.focus()
    return window
  }

  /** Sends an event to the current window without focusing it. If no window is open, queues it for the next window. */
  sendQuietly(event: DesktopEvent): void {
    const window = this.#open.at(-1)
    if (window === undefined) this.#pending.push(event)
    else window.send(event)
  }

  /** The current window opens the manual, because it knows the topic of its page. */
  showHelp(): void {
    const window = this.#open.at(-1)
    if (window === undefined) this.#showManual(`${APP_ORIGIN}/manual/getting-started.html`)
    else if (BrowserWindow.getFocusedWindow() !== this.#manual || this.#manual === null)
      window.send({ kind: 'menu', command: 'manual' })
  }

  #showManual(url: string): void {
    if (this.#manual === null || this.#manual.isDestroyed()) {
      this.#manual = this.#create({ width: 1000, height: 800, autoHideMenuBar: true })
    }
    this.#manual.loadURL(url).catch(() => {})
    this.#manual.show()
  }

  /** Opens a small window that only displays `text`. The window has no access to the backend. */
  showNotice(text: string): BrowserWindow {
    const notice = this.#create({ width: 480, height: 160, resizable: false })
    notice.removeMenu()
    const html = `<!doctype html><meta charset="utf-8"><meta name="color-scheme" content="light dark"><title>Swarmdeck</title>
      <body style="font: 14px/1.5 system-ui; margin: 24px"><p role="status">${text}</p><progress style="width: 100%">`
    notice.loadURL(`data:text/html,${encodeURIComponent(html)}`).catch(() => {})
    return notice
  }

  /** Closes all windows without asking about unsaved changes. */
  destroyAll(): void {
    const current = this.#open.at(-1)
    if (current !== undefined) this.#saveState(current.native)
    for (const window of BrowserWindow.getAllWindows()) window.destroy()
  }

  #create(options: BrowserWindowConstructorOptions): BrowserWindow {
    // The window is shown at once instead of on `ready-to-show`, which never fires if the GPU process fails.
    const window = new BrowserWindow({
      title: 'Swarmdeck',
      // Match the page's background color to avoid a flash before the first paint.
      backgroundColor: nativeTheme.shouldUseDarkColors ? '#10171A' : '#F4F7F8',
      // Only Linux needs an explicit icon. Windows and macOS take the icon from the executable.
      ...(process.platform === 'linux' && { icon: join(this.#deps.outDir, 'renderer', 'icon.png') }),
      ...options,
      webPreferences: { ...options.webPreferences, ...SECURE_PREFERENCES },
    })
    restrictNavigation(window.webContents, (url) => this.#openLink(url))
    window.webContents.on('context-menu', (_event, target) => {
      const items = contextMenuTemplate(
        target,
        isAppUrl(target.linkURL) ? () => this.#openLink(target.linkURL) : null,
      )
      if (items.length > 0) Menu.buildFromTemplate(items).popup({ window })
    })
    return window
  }

  #openLink(url: string): void {
    if (!isAppUrl(url)) void openInBrowser(url, () => this.show().native)
    else if (new URL(url).pathname.startsWith('/manual/')) this.#showManual(url)
    else this.open(routeOf(url))
  }

  #saveState(window: BrowserWindow): void {
    this.#lastRoute = routeOf(window.webContents.getURL())
    updateWindowState(this.#deps.dataDir, {
      bounds: window.getNormalBounds(),
      maximized: window.isMaximized(),
    })
  }
}

const routeOf = (url: string): string => URL.parse(url)?.hash.slice(1) || '/'
