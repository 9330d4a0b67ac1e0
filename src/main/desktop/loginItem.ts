// Manages the start-at-login setting. The operating system stores it, not Swarmdeck.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, isAbsolute, join } from 'node:path'
import type { App } from 'electron'
import { AppError } from '#shared/errors.ts'
import type { SystemInfo } from '#core/platform/dataDir.ts'

export interface LoginItem {
  isEnabled(): boolean
  /** @throws AppError `desktop.failed` if the operating system did not apply the setting */
  setEnabled(enabled: boolean): void
}

export interface LoginItemDeps extends SystemInfo {
  readonly app: Pick<App, 'getLoginItemSettings' | 'setLoginItemSettings'>
  readonly executable: string
  /**
   * The command-line arguments needed to start this instance, such as `--data`. An unpackaged build also needs
   * the app's folder.
   */
  readonly args: readonly string[]
}

export function createLoginItem(deps: LoginItemDeps): LoginItem {
  const { platform } = deps
  const item =
    platform === 'darwin' ? macItem(deps) : platform === 'win32' ? windowsItem(deps) : xdgItem(deps)
  return {
    isEnabled: () => item.isEnabled(),
    setEnabled(enabled) {
      item.setEnabled(enabled)
      if (item.isEnabled() === enabled) return
      throw new AppError('desktop.failed', 'The operating system did not apply the start-at-login setting.', {
        hint:
          platform === 'darwin'
            ? 'Change the setting in System Settings ▸ General ▸ Login Items.'
            : 'Change the setting in your system’s list of startup apps.',
      })
    },
  }
}

function macItem({ app, args }: LoginItemDeps): LoginItem {
  return {
    isEnabled: () => args.length === 0 && app.getLoginItemSettings().status === 'enabled',
    setEnabled(openAtLogin) {
      if (args.length > 0) {
        throw new AppError('desktop.failed', 'macOS cannot pass arguments to an app that starts at login.', {
          hint: 'Use the installed app with its default data folder.',
        })
      }
      app.setLoginItemSettings({ openAtLogin })
    },
  }
}

function windowsItem({ app, executable, args }: LoginItemDeps): LoginItem {
  // Quote the path, because Electron parses it as a command line and would split it at spaces. Electron
  // quotes the arguments itself.
  const command = { path: `"${executable}"`, args: [...args, '--hidden'] }
  return {
    isEnabled() {
      const settings = app.getLoginItemSettings(command)
      // `openAtLogin` stays true if the user disables the entry in Task Manager, so check both flags.
      return settings.openAtLogin && settings.executableWillLaunchAtLogin
    },
    setEnabled: (openAtLogin) => app.setLoginItemSettings({ ...command, openAtLogin }),
  }
}

/** Electron has no login items on Linux. Desktops there follow the XDG Autostart specification. */
function xdgItem({ env, homeDir, executable, args }: LoginItemDeps): LoginItem {
  const configHome = env['XDG_CONFIG_HOME'] ?? ''
  const file = join(
    isAbsolute(configHome) ? configHome : join(homeDir, '.config'),
    'autostart',
    'swarmdeck.desktop',
  )
  // For an AppImage, use the path of the AppImage file, because the executable is on a temporary mount.
  const exec = `Exec=${[env['APPIMAGE'] ?? executable, ...args, '--hidden'].map(quoteExecArgument).join(' ')}`
  return {
    isEnabled() {
      const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : []
      const isDisabled = lines.includes('Hidden=true') || lines.includes('X-GNOME-Autostart-enabled=false')
      return lines.includes(exec) && !isDisabled
    },
    setEnabled(enabled) {
      try {
        if (!enabled) return rmSync(file, { force: true })
        mkdirSync(dirname(file), { recursive: true })
        writeFileSync(file, `[Desktop Entry]\nType=Application\nName=Swarmdeck\n${exec}\n`)
      } catch (cause) {
        const hint = 'Check that you can write to the folder that contains this file.'
        throw new AppError('desktop.failed', `Could not change ${file}.`, { hint, cause })
      }
    },
  }
}

/**
 * Quotes an argument for the `Exec` key. The Desktop Entry specification requires two rounds of escaping:
 * first for the quoted argument, then for the key's whole value.
 */
const quoteExecArgument = (argument: string): string =>
  `"${argument.replaceAll(/["`$\\]/g, '\\$&')}"`
    .replaceAll('\\', '\\\\')
    .replaceAll('\n', '\\n')
    .replaceAll('%', '%%')
