// "Check for updates": compares this version with the latest one on the release page. It runs only when the user asks.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { app, net, type BrowserWindow } from 'electron'
import { version } from '../version.ts'
import { openInBrowser, showMessage } from './dialogs.ts'

const TIMEOUT_MS = 15_000

/** The release workflow writes `releasePage` into the packaged package.json. Null in other builds. */
export function readReleasePage(): string | null {
  const manifest: unknown = JSON.parse(readFileSync(join(app.getAppPath(), 'package.json'), 'utf8'))
  const page = manifest instanceof Object && 'releasePage' in manifest ? manifest.releasePage : null
  return typeof page === 'string' && /^https?:\/\//.test(page) ? page.replace(/\/+$/, '') : null
}

export async function checkForUpdates(releasePage: string, parent: () => BrowserWindow): Promise<void> {
  const latest = await findLatestVersion(releasePage).catch((error: Error) => error)
  if (typeof latest === 'string' && !isNewer(latest, version)) {
    const detail = `You have version ${version}. The latest release is ${latest}.`
    await showMessage(parent(), {
      type: 'info',
      message: 'Swarmdeck is up to date',
      detail,
      buttons: { ok: 'OK' },
    })
    return
  }
  const choice = await showMessage(parent(), {
    ...(typeof latest === 'string'
      ? { type: 'info', message: `Swarmdeck ${latest} is available`, detail: `You have version ${version}.` }
      : {
          type: 'warning',
          message: 'Could not check for updates',
          detail: `${releasePage}: ${latest.message}. Try again later, or check the release page in your browser.`,
        }),
    buttons: { close: 'Close', open: 'Open Release Page' },
  })
  if (choice === 'open') await openInBrowser(releasePage, parent)
}

/**
 * GitHub, Gitea and Forgejo redirect `/releases/latest` to `/releases/tag/v1.2.3`. This uses `net.request` because `net.fetch`
 * does not reveal the target of a redirect.
 */
function findLatestVersion(releasePage: string): Promise<string> {
  const request = net.request({ url: `${releasePage}/latest`, redirect: 'manual', cache: 'no-store' })
  let timer: NodeJS.Timeout | undefined
  return new Promise<string>((resolve, reject) => {
    timer = setTimeout(() => reject(new Error(`no response within ${TIMEOUT_MS / 1000} seconds`)), TIMEOUT_MS)
    request.on('redirect', (_status, _method, url) => {
      const found = /\/tag\/v?(\d+\.\d+\.\d+(?:-[\w.]+)?)$/.exec(url)?.[1]
      if (found === undefined) request.followRedirect()
      else resolve(found)
    })
    request.on('response', ({ statusCode }) => reject(new Error(`no release was found (HTTP ${statusCode})`)))
    request.on('error', reject)
    request.end()
  }).finally(() => {
    clearTimeout(timer)
    request.abort()
  })
}

/** A prerelease such as 1.0.0-rc.1 is older than 1.0.0. */
function isNewer(candidate: string, current: string): boolean {
  const [candidateNumber = '', candidatePrerelease] = candidate.split('-')
  const [currentNumber = '', currentPrerelease] = current.split('-')
  const order = candidateNumber.localeCompare(currentNumber, 'en', { numeric: true })
  return order > 0 || (order === 0 && candidatePrerelease === undefined && currentPrerelease !== undefined)
}
