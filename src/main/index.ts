// The entry point of the desktop app: everything that must be set up before Electron is ready.
import { mkdirSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { app, BrowserWindow, dialog } from 'electron'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { defaultDataDir } from '#core/platform/dataDir.ts'
import { startCompileCache } from '#core/platform/compileCache.ts'
import { readDesktopOptions, getCliOutput } from './desktop/options.ts'
import { registerAppScheme } from './desktop/sessionSecurity.ts'
import { startShell } from './desktop/shell.ts'
import { endWithParent } from '#core/platform/endWithParent.mjs'
import { version } from '#core/version.ts'

const { platform, env } = process
const options = readDesktopOptions(process.argv)
// The browser host (`swarmdeck serve`) has the same default folder, so it shows the same clusters as this
// app.
const dataDir = options.dataDir ?? defaultDataDir({ platform, homeDir: homedir(), env })

const cliOutput = getCliOutput(process.argv.slice(process.defaultApp ? 2 : 1), version)
if (cliOutput === null) {
  launch().catch(exitWithError)
} else {
  const output = cliOutput.exitCode === 0 ? process.stdout : process.stderr
  output.write(`${cliOutput.text}\n`, () => app.exit(cliOutput.exitCode))
}

async function launch(): Promise<void> {
  // Electron names its keychain entry after the app. The name must be `swarmdeck`, or saved passwords cannot
  // be decrypted. The display name is set later, after the keychain is open.
  app.setName('swarmdeck')
  // Windows shows notifications only if this ID matches the ID in the app's installed shortcut.
  if (platform === 'win32') app.setAppUserModelId('app.swarmdeck.desktop')
  app.enableSandbox()
  registerAppScheme()
  endWithParent()
  const profile = join(dataDir, 'chromium')
  mkdirSync(profile, { recursive: true, mode: 0o700 })
  app.setPath('userData', profile)
  // Allow one instance per data folder. If an instance is already running, it receives these options.
  if (!app.requestSingleInstanceLock(options)) return app.quit()
  startCompileCache({
    folder: join(profile, 'Node Code Cache'),
    entryFile: import.meta.filename,
    platform,
    env,
  })
  await app.whenReady()
  await startShell({ options, dataDir, outDir: join(import.meta.dirname, '..') })
}

async function exitWithError(error: unknown): Promise<void> {
  // Wait for Electron first. Until it is ready, `showErrorBox` on Linux only prints the message.
  await app.whenReady()
  // Close all windows first, because the error dialog has no parent and could be hidden behind them.
  for (const window of BrowserWindow.getAllWindows()) window.destroy()
  const message = errorMessage(error)
  const hint = error instanceof Error && 'hint' in error ? `\n\n${String(error.hint)}` : ''
  dialog.showErrorBox('Swarmdeck cannot start', `${message}${hint}\n\nLog: ${join(dataDir, 'swarmdeck.log')}`)
  app.exit(1)
}
