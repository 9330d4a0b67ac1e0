// Why Electron cannot open a window on this machine, and what to do about it.
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { shellQuote } from '../shared/text/shellQuote.ts'

/** What is known before the start; null where nothing is in the way. */
export function desktopObstacle(electron: string, args: readonly string[]): string | null {
  if (process.platform !== 'linux') return null
  const { DISPLAY = '', WAYLAND_DISPLAY = '' } = process.env
  if (DISPLAY + WAYLAND_DISPLAY === '') return 'There is no display for a window here.'
  if (args.includes('--no-sandbox')) return null
  if (process.getuid?.() === 0) {
    return 'Electron does not run as root with its sandbox on: start Swarmdeck as an ordinary user for a window.'
  }
  return sandboxIsBlocked(electron, '/') ? blockedSandbox(electron) : null
}

/** What Electron's last words say where it could not start; null for any other end. */
export function reasonOfFailure(electron: string, stderr: string): string | null {
  if (/SUID sandbox helper|No usable sandbox/.test(stderr)) return blockedSandbox(electron)
  const library = /error while loading shared libraries: ([^\s:]+)/.exec(stderr)?.[1]
  if (library !== undefined) return `Electron needs ${library}, which is not installed here.`
  if (/Missing X server|cannot open display/i.test(stderr)) return 'The display could not be opened.'
  return null
}

/**
 * Chromium's sandbox needs user namespaces or its helper as setuid root. `root` is `/`. Where AppArmor restricts the
 * namespaces, a profile that names Electron may allow them: then only the start can tell.
 */
export function sandboxIsBlocked(electron: string, root: string): boolean {
  const helper = statSync(join(dirname(electron), 'chrome-sandbox'), { throwIfNoEntry: false })
  if (helper === undefined || (helper.uid === 0 && (helper.mode & 0o4000) !== 0)) return false
  const setting = (name: string): string | null => readOrNull(join(root, 'proc/sys', name))
  if (setting('user/max_user_namespaces') === '0') return true
  if (setting('kernel/unprivileged_userns_clone') === '0') return true
  return setting('kernel/apparmor_restrict_unprivileged_userns') === '1' && !hasProfile(root)
}

function hasProfile(root: string): boolean {
  const folder = join(root, 'etc/apparmor.d')
  if (!existsSync(folder)) return false
  return readdirSync(folder, { withFileTypes: true }).some(
    (entry) => entry.isFile() && /electron/i.test(readOrNull(join(folder, entry.name)) ?? ''),
  )
}

function readOrNull(path: string): string | null {
  try {
    return readFileSync(path, 'utf8').trim()
  } catch {
    return null
  }
}

function blockedSandbox(electron: string): string {
  const helper = shellQuote(join(dirname(electron), 'chrome-sandbox'))
  return `Electron cannot start its sandbox: this system restricts user namespaces (as Ubuntu does since 23.10).
To get the window, run this once and start Swarmdeck again:
  sudo chown root:root ${helper} && sudo chmod 4755 ${helper}`
}
