// Locates the Electron executable. The npm package does not include it, so it is downloaded on first use.
import { execFile } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'

const executables: Partial<Record<NodeJS.Platform, string>> = {
  darwin: 'Electron.app/Contents/MacOS/Electron',
  win32: 'electron.exe',
}

/** Returns null if Electron is not installed. ELECTRON_OVERRIDE_DIST_PATH overrides the folder. */
export function findElectron(env: NodeJS.ProcessEnv = process.env): string | null {
  const name = executables[process.platform] ?? 'electron'
  const folder = env.ELECTRON_OVERRIDE_DIST_PATH ?? findDownloadedDist()
  return folder !== null && existsSync(join(folder, name)) ? join(folder, name) : null
}

/** Downloads Electron if it is missing. Returns null if the download fails or takes over five minutes. */
export async function ensureElectron(): Promise<string | null> {
  const installed = findElectron()
  const packageDir = findElectronPackage()
  if (installed !== null || packageDir === null || process.env.ELECTRON_OVERRIDE_DIST_PATH !== undefined)
    return installed
  const notice = setTimeout(() => process.stderr.write('Downloading Electron, about 120 MB …\n'), 3000)
  await promisify(execFile)(process.execPath, [join(packageDir, 'install.js')], {
    timeout: 5 * 60_000,
  }).catch(() => undefined)
  clearTimeout(notice)
  return findElectron()
}

/** The folder of the `electron` npm package, either in this repository or installed next to Swarmdeck. */
export function findElectronPackage(): string | null {
  try {
    return dirname(createRequire(import.meta.url).resolve('electron/package.json'))
  } catch {
    return null
  }
}

/** Returns null if the download is outdated or incomplete. An incomplete download lacks the marker files. */
function findDownloadedDist(): string | null {
  const packageDir = findElectronPackage()
  if (packageDir === null) return null
  const markerFiles = [join(packageDir, 'path.txt'), join(packageDir, 'dist', 'version')]
  if (!markerFiles.every((each) => existsSync(each))) return null
  const installedVersion = readFileSync(join(packageDir, 'dist', 'version'), 'utf8')
    .trim()
    .replace(/^v/, '')
  const isCurrent = readFileSync(join(packageDir, 'package.json'), 'utf8').includes(
    `"version": "${installedVersion}"`,
  )
  return isCurrent ? join(packageDir, 'dist') : null
}
