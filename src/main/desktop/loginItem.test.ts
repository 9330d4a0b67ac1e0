import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { LoginItemSettings, LoginItemSettingsOptions, Settings } from 'electron'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { createLoginItem, type LoginItemDeps } from './loginItem.ts'

let homeDir: string
beforeEach(() => {
  homeDir = mkdtempSync(join(tmpdir(), 'swarmdeck-login-'))
})
afterEach(() => rmSync(homeDir, { recursive: true }))

const disabled: LoginItemSettings = {
  openAtLogin: false,
  wasOpenedAtLogin: false,
  status: 'not-registered',
  executableWillLaunchAtLogin: false,
  launchItems: [],
}
const unsupported = (): never => {
  throw new Error('Electron has no login items on Linux')
}
const loginItem = (deps: Partial<LoginItemDeps>) =>
  createLoginItem({
    app: { getLoginItemSettings: unsupported, setLoginItemSettings: unsupported },
    platform: 'linux',
    homeDir,
    env: {},
    executable: '/opt/Swarmdeck/swarmdeck-desktop',
    args: [],
    ...deps,
  })

describe('Linux', () => {
  const entry = (): string => join(homeDir, '.config', 'autostart', 'swarmdeck.desktop')

  it('starts the AppImage instead of its temporary mount, and escapes the arguments', () => {
    loginItem({ env: { APPIMAGE: '/my apps/S.AppImage' }, args: ['--data=/a/100%/$b"\\'] }).setEnabled(true)
    expect(readFileSync(entry(), 'utf8')).toContain(
      String.raw`Exec="/my apps/S.AppImage" "--data=/a/100%%/\\$b\\"\\\\" "--hidden"`,
    )
  })

  it('is off if the desktop has disabled the entry, or if the entry starts another installation', () => {
    loginItem({}).setEnabled(true)
    expect(loginItem({ executable: '/moved' }).isEnabled()).toBe(false)
    writeFileSync(entry(), 'Hidden=true\n', { flag: 'a' })
    expect(loginItem({}).isEnabled()).toBe(false)
  })

  it('names the file that it cannot write', () => {
    writeFileSync(join(homeDir, '.config'), '')
    expect(() => loginItem({}).setEnabled(true)).toThrow(entry())
  })
})

describe('Windows', () => {
  /** Mimics Electron on Windows: compares the whole command, and truncates an unquoted path at its first space. */
  function fakeRegistry() {
    const registry = { command: null as string | null, isApproved: true }
    const unquoted = (path = ''): string => path.replace(/^"(.*)"$/, '$1')
    const commandOf = ({ path, args = [] }: LoginItemSettingsOptions): string =>
      JSON.stringify([unquoted(path), ...args])
    const app = {
      setLoginItemSettings: (settings: Settings) => {
        registry.command = settings.openAtLogin ? commandOf(settings) : null
        registry.isApproved = true
      },
      getLoginItemSettings: (options: LoginItemSettingsOptions = {}) => {
        const program = unquoted(/^"[^"]*"|^\S*/.exec(options.path ?? '')?.[0])
        const isListed = registry.command?.startsWith(`[${JSON.stringify(program)}`) === true
        return {
          ...disabled,
          openAtLogin: registry.command === commandOf(options),
          executableWillLaunchAtLogin: isListed && registry.isApproved,
        }
      },
    }
    return { registry, app }
  }

  it('starts hidden from a path with spaces, unless it is disabled in Task Manager', () => {
    const { registry, app } = fakeRegistry()
    const executable = 'C:\\Program Files\\Swarmdeck\\Swarmdeck.exe'
    const item = loginItem({ platform: 'win32', app, executable })
    item.setEnabled(true)
    expect(registry.command).toBe(JSON.stringify([executable, '--hidden']))
    registry.isApproved = false
    expect(item.isEnabled()).toBe(false)
  })
})

describe('macOS', () => {
  const appWith = (status: LoginItemSettings['status']) => ({
    setLoginItemSettings: () => {},
    getLoginItemSettings: () => ({ ...disabled, status }),
  })

  it('fails if the system has not enabled the item', () => {
    expect(() => loginItem({ platform: 'darwin', app: appWith('enabled') }).setEnabled(true)).not.toThrow()
    expect(() =>
      loginItem({ platform: 'darwin', app: appWith('requires-approval') }).setEnabled(true),
    ).toThrow(
      expect.objectContaining({ code: 'desktop.failed', hint: expect.stringContaining('Login Items') }),
    )
  })

  it('rejects a custom data folder, because login items cannot have arguments', () => {
    const item = loginItem({ platform: 'darwin', app: appWith('enabled'), args: ['--data=/other'] })
    expect(() => item.setEnabled(true)).toThrow('cannot pass arguments')
  })
})
