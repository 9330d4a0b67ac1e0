// Diagnoses why Electron cannot open a window on this computer, and suggests a fix.
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { shellQuote } from '#shared/text/shellQuote.ts'

/** Runs before Electron starts. Returns null if no problem is found. */
export function findLaunchProblem(electron: string, args: readonly string[]): string | null {
  if (process.platform !== 'linux') return null
  const { DISPLAY = '', WAYLAND_DISPLAY = '' } = process.env
  if (DISPLAY + WAYLAND_DISPLAY === '') return 'No display is available, so a window cannot be opened.'
  if (args.includes('--no-sandbox')) return null
  if (process.getuid?.() === 0) {
    return 'Electron cannot run as root with its sandbox enabled. To use the desktop window, start Swarmdeck as a regular user.'
  }
  return isSandboxBlocked(electron, '/') ? describeBlockedSandbox(electron) : null
}

/** Explains a known startup failure in Electron's stderr. Returns null if the output shows no such failure. */
export function explainLaunchFailure(electron: string, stderr: string): string | null {
  if (/SUID sandbox helper|No usable sandbox/.test(stderr)) return describeBlockedSandbox(electron)
  const library = /error while loading shared libraries: ([^\s:]+)/.exec(stderr)?.[1]
  if (library !== undefined) return `Electron needs ${library}, which is not installed.`
  if (/Missing X server|cannot open display/i.test(stderr))
    return 'Electron could not connect to a graphical display.'
  return null
}

/**
 * Chromium's sandbox needs either user namespaces or a setuid root helper. AppArmor can restrict user
 * namespaces to programs with a suitable profile. An exact check would require starting Electron, so any
 * profile that mentions Electron is assumed to be suitable.
 * @param root the file system root, which is `/` except in tests
 */
export function isSandboxBlocked(electron: string, root: string): boolean {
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

export function describeBlockedSandbox(electron: string): string {
  const helper = shellQuote(join(dirname(electron), 'chrome-sandbox'))
  return `Electron cannot start its sandbox: this system restricts user namespaces (as Ubuntu does since 23.10).
To use the desktop window, run this once and start Swarmdeck again:
  sudo chown root:root ${helper} && sudo chmod 4755 ${helper}`
}
