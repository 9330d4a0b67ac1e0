// Assembles the desktop shell once Electron is ready.
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { app, Menu } from 'electron'
import { loadAssets } from '../server/assets.ts'
import { openLog } from '#core/log.ts'
import { version } from '#core/version.ts'
import { createCommands } from './commands.ts'
import { showMessage } from './dialogs.ts'
import { acceptIpcTransports } from './ipcTransport.ts'
import { Lifecycle } from './lifecycle.ts'
import { applicationMenuTemplate } from './menu.ts'
import { desktopOptions, type DesktopOptions } from './options.ts'
import { configureSession, waitForPageScript } from './sessionSecurity.ts'
import { StatusTray } from './tray.ts'
import { Windows } from './windows.ts'
import { readWindowState } from './windowState.ts'
import { readBuild } from '#core/platform/build.ts'

/** How long to wait for the system tray, which can start later than Swarmdeck at login. */
const TRAY_WAIT_SECONDS = 10
/** The window's script loads first, then the backend. This is the longest time that the backend waits. */
const PAGE_HEAD_START_MS = 1000

interface ShellOptions {
  readonly options: DesktopOptions
  readonly dataDir: string
  /** The folder of the built bundles. */
  readonly outDir: string
}

/** Rejects if the application cannot start. */
export async function startShell({ options, dataDir, outDir }: ShellOptions): Promise<void> {
  const log = openLog(dataDir)
  // Log uncaught errors, such as a socket that closes twice, instead of crashing. A crash would disconnect
  // every cluster.
  process.on('unhandledRejection', (error) => log('error', 'Unhandled rejection', { error }))
  process.on('uncaughtException', (error) => log('error', 'Uncaught exception', { error }))
  log('info', 'The desktop app started', { version, electron: process.versions.electron })
  configureSession(loadAssets(join(outDir, 'renderer'), { lazy: true }))

  const confirm = async (message: string, detail: string, yes: string): Promise<boolean> => {
    const buttons = { cancel: 'Cancel', yes }
    return (await showMessage(windows.show().native, { type: 'warning', message, detail, buttons })) === 'yes'
  }
  // macOS does not pass --hidden or any other argument to an app that starts at login. Ask the system how the
  // app was started instead.
  const isHidden =
    options.hidden || (process.platform === 'darwin' && app.getLoginItemSettings().wasOpenedAtLogin)
  const application = (async () => {
    const pageScript = isHidden ? null : waitForPageScript(PAGE_HEAD_START_MS)
    // A window connects to all clusters. Without one, another process may be responsible for them.
    const lastCluster = isHidden ? undefined : readWindowState(dataDir).lastCluster
    const { loadApplication } = await import('./loadApplication.ts')
    const opened = await loadApplication(
      { dataDir, log, confirm, build: readBuild(outDir) },
      lastCluster,
      pageScript,
    )
    if (options.demo) await opened.client.connections.openDemo(undefined)
    return opened
  })()
  application.catch((error: unknown) => log('error', 'The application could not start', { error }))
  const openDemo = async (): Promise<string> =>
    (await (await application).client.connections.openDemo(undefined)).id

  const windows: Windows = new Windows({
    dataDir,
    outDir,
    log,
    onCloseRequest: (window) => lifecycle.requestClose(window),
    onOpened: (window) => {
      lifecycle.watchSessionEnd(window)
      const handlers = commands.handlersFor(window)
      acceptIpcTransports(
        window.native.webContents,
        async (transport) => (await application).serve(transport, handlers),
        log,
      )
    },
  })
  const showWindow = (): void => {
    if (!lifecycle.exiting.aborted) windows.show()
  }
  const showCluster = (connectionId: string): void => {
    if (!lifecycle.exiting.aborted) windows.show().send({ kind: 'showCluster', connectionId })
  }
  const tray = new StatusTray({ showWindow, showCluster })
  const lifecycle = new Lifecycle({ application, windows, tray, dataDir, log })
  const commands = createCommands({ application, windows, tray, options, dataDir })
  Menu.setApplicationMenu(
    Menu.buildFromTemplate(applicationMenuTemplate(process.platform, commands.menuActions)),
  )
  app.setAboutPanelOptions({
    applicationName: 'Swarmdeck',
    applicationVersion: version,
    iconPath: join(outDir, 'renderer', 'icon.png'),
  })

  app.on('activate', showWindow)
  app.on('second-instance', (_event, _argv, _cwd, data) => {
    const second = desktopOptions.safeParse(data).data
    if (second?.demo === true) void openDemo().then(showCluster)
    else if (second?.hidden !== true) showWindow()
  })

  if (!isHidden) windows.open(options.demo ? '/demo' : undefined)
  const opened = await application
  // This module loads many shared schemas, which must not delay the window.
  const { startBackground } = await import('./systemIntegration.ts')
  startBackground({ application: opened, windows, tray, showCluster, log, signal: lifecycle.exiting })

  if (!isHidden) return void (await tray.ensureShown())
  for (let waited = 0; waited < TRAY_WAIT_SECONDS; waited += 1) {
    if (await tray.ensureShown()) return
    await sleep(1000)
  }
  // There is no tray, so open a minimized window. Otherwise the user could not access Swarmdeck.
  if (windows.all.length === 0 && !lifecycle.exiting.aborted) windows.open().native.minimize()
}
