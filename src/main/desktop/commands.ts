// Desktop-only commands, called from both the native menu and the renderer.
import { homedir } from 'node:os'
import { join } from 'node:path'
import { app, clipboard, dialog, shell } from 'electron'
import type { DesktopContract, DesktopSettings } from '#shared/contract/desktop.ts'
import type { Handlers } from '#shared/contract/index.ts'
import { expandPath } from '#core/platform/paths.ts'
import { version } from '#core/version.ts'
import type { DesktopApplication } from './application.ts'
import type { AppWindow } from './appWindow.ts'
import { formatDiagnostics } from './diagnostics.ts'
import { showMessage } from './dialogs.ts'
import { handleDownloads } from './downloads.ts'
import { createLoginItem } from './loginItem.ts'
import type { MenuActions } from './menu.ts'
import type { DesktopOptions } from './options.ts'
import type { StatusTray } from './tray.ts'
import { checkForUpdates, readReleasePage } from './updates.ts'
import type { Windows } from './windows.ts'

interface CommandsDeps {
  readonly application: Promise<DesktopApplication>
  readonly windows: Windows
  readonly tray: StatusTray
  readonly options: DesktopOptions
  readonly dataDir: string
}

export interface Commands {
  readonly menuActions: MenuActions
  handlersFor(window: AppWindow): Handlers<DesktopContract>
}

export function createCommands({ application, windows, tray, options, dataDir }: CommandsDeps): Commands {
  const logFile = join(dataDir, 'swarmdeck.log')
  const releasePage = readReleasePage()
  const showDownload = handleDownloads(windows)
  const loginItem = createLoginItem({
    app,
    platform: process.platform,
    homeDir: homedir(),
    env: process.env,
    executable: process.execPath,
    args: [
      ...(process.defaultApp ? [app.getAppPath()] : []),
      ...(options.dataDir === null ? [] : [`--data=${options.dataDir}`]),
    ],
  })
  const parent = () => windows.show().native

  const settings = async (): Promise<DesktopSettings> => ({
    startAtLogin: loginItem.isEnabled(),
    hasTray: await tray.ensureShown(),
    canCheckForUpdates: releasePage !== null,
  })
  const openLog = async (): Promise<void> => {
    // Do not await `openPath`, because it never resolves on Linux. If no program is associated with .log files,
    // show the file in the file manager instead.
    void shell.openPath(logFile).then((failure) => failure !== '' && shell.showItemInFolder(logFile))
  }
  const copyDiagnostics = async (): Promise<void> => {
    const running = await application
    const { secrets } = await running.client.app.info()
    const connections = await running.client.connections.list()
    const { runningWork, enabledRules, openAlerts } = running.status()
    const facts = {
      Swarmdeck: `${version}${process.defaultApp ? ' (not packaged)' : ''}`,
      Keychain: secrets.reason ?? 'available',
      Tray: (await tray.ensureShown()) ? 'available' : 'not available',
      GPU: app.getGPUFeatureStatus().gpu_compositing,
      Connections: connections.map(({ endpoint }) => endpoint.kind).join(', ') || 'none',
      'Running operations': runningWork.length,
      'Enabled rules': enabledRules,
      'Open alerts': openAlerts,
    }
    await clipboard.writeText(formatDiagnostics(facts, logFile))
  }
  const confirmCopied = () =>
    showMessage(parent(), {
      type: 'info',
      message: 'Copied the diagnostics to the clipboard',
      detail: 'The diagnostics do not include passwords, tokens, cluster names or cluster addresses.',
      buttons: { ok: 'OK' },
    })

  return {
    menuActions: {
      runInPage: (command) => windows.show().send({ kind: 'menu', command }),
      newWindow: () => void windows.open('/'),
      showManual: () => windows.showHelp(),
      openLog: () => void openLog(),
      copyDiagnostics: () => void copyDiagnostics().then(confirmCopied),
      checkForUpdates: releasePage === null ? null : () => void checkForUpdates(releasePage, parent),
    },
    handlersFor: (window) => ({
      desktop: {
        events: (_, { signal }) => window.events(signal),
        settings,
        setStartAtLogin: async ({ enabled }) => {
          loginItem.setEnabled(enabled)
          return settings()
        },
        setTheme: async ({ theme }) => windows.setTheme(theme),
        choosePath: async ({ kind, title, defaultPath = '' }) => {
          const { canceled, filePaths } = await dialog.showOpenDialog(window.native, {
            title,
            // macOS does not show the title of a file dialog, so repeat it as the message.
            message: title,
            defaultPath: expandPath(defaultPath || '~'),
            // Show hidden files, because SSH keys and Docker's certificates are in hidden folders.
            properties:
              kind === 'file' ? ['openFile', 'showHiddenFiles'] : ['openDirectory', 'createDirectory'],
          })
          return canceled ? null : (filePaths[0] ?? null)
        },
        showDownload: async ({ id }) => showDownload(id),
        checkForUpdates: async () => {
          if (releasePage !== null) await checkForUpdates(releasePage, parent)
        },
        openLog,
        copyDiagnostics,
      },
    }),
  }
}
