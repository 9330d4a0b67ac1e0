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
  const folder = env.ELECTRON_OVERRIDE_DIST_PATH ?? downloaded()
  return folder !== null && existsSync(join(folder, name)) ? join(folder, name) : null
}

/** Downloads Electron if it is missing. Returns null if the download fails or takes over five minutes. */
export async function obtainElectron(): Promise<string | null> {
  const here = findElectron()
  const home = electronPackage()
  if (here !== null || home === null || process.env.ELECTRON_OVERRIDE_DIST_PATH !== undefined) return here
  const notice = setTimeout(() => process.stderr.write('Downloading Electron, about 120 MB …\n'), 3000)
  await promisify(execFile)(process.execPath, [join(home, 'install.js')], { timeout: 5 * 60_000 }).catch(
    () => undefined,
  )
  clearTimeout(notice)
  return findElectron()
}

/** The folder of the `electron` npm package, either in this repository or installed next to Swarmdeck. */
export function electronPackage(): string | null {
  try {
    return dirname(createRequire(import.meta.url).resolve('electron/package.json'))
  } catch {
    return null
  }
}

/** An interrupted download leaves a dist folder without the two marker files. */
function downloaded(): string | null {
  const home = electronPackage()
  if (home === null) return null
  const marks = [join(home, 'path.txt'), join(home, 'dist', 'version')]
  if (!marks.every((each) => existsSync(each))) return null
  const present = readFileSync(join(home, 'dist', 'version'), 'utf8')
    .trim()
    .replace(/^v/, '')
  const wanted = readFileSync(join(home, 'package.json'), 'utf8').includes(`"version": "${present}"`)
  return wanted ? join(home, 'dist') : null
}
