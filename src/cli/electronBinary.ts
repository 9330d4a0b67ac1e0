// Locates the Electron executable. The npm package does not include it, so it is downloaded on first use.
import { execFile } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'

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

/** Downloads Electron if it is missing. If the download fails, prints the reason and returns null. */
export async function ensureElectron(): Promise<string | null> {
  const installed = findElectron()
  const packageDir = findElectronPackage()
  if (installed !== null || packageDir === null || process.env.ELECTRON_OVERRIDE_DIST_PATH !== undefined)
    return installed
  const notice = setTimeout(() => process.stderr.write('Downloading Electron, about 120 MB …\n'), 3000)
  const failure = await downloadElectron(packageDir, process.env)
  clearTimeout(notice)
  if (failure !== null) process.stderr.write(`Downloading Electron: ${failure}\n`)
  return findElectron()
}

/** Electron's install script reports every network error as "fetch failed", without its cause. */
const PRINT_NETWORK_ERRORS = `import { subscribe } from 'node:diagnostics_channel'
subscribe('undici:request:error', ({ error }) => console.error('Error:', error.message || error.code))`

/** Returns the reason for a failure, or null. */
export function downloadElectron(packageDir: string, env: NodeJS.ProcessEnv): Promise<string | null> {
  const preload = `--import=data:text/javascript,${encodeURIComponent(PRINT_NETWORK_ERRORS)}`
  const proxyEnv = {
    ELECTRON_GET_USE_PROXY: '1',
    HTTPS_PROXY: env.HTTPS_PROXY || env.npm_config_https_proxy || env.npm_config_proxy,
    NO_PROXY: env.NO_PROXY || env.npm_config_noproxy,
  }
  const options = { env: { ...env, ...proxyEnv }, timeout: 5 * 60_000 }
  return new Promise((resolve) => {
    execFile(process.execPath, [preload, join(packageDir, 'install.js')], options, (error, _, stderr) => {
      if (error === null) return resolve(null)
      if (error.killed) return resolve('Timed out after five minutes')
      const reason = /^\w*Error.*?: (.+)/m.exec(stderr)?.[1] ?? `Exited with ${error.signal ?? error.code}`
      resolve(reason.replaceAll(/\/\/[^/\s]*@/g, '//'))
    })
  })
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
