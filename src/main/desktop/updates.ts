// Compares the running version with the latest release. The check runs only when the user requests it.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { app, type BrowserWindow } from 'electron'
import { abortAfter } from '#shared/util/withTimeout.ts'
import { version } from '#core/version.ts'
import { openInBrowser, showMessage } from './dialogs.ts'
import { systemFetch } from './systemFetch.ts'
import { compareVersions } from '#shared/util/compareVersions.ts'

const TIMEOUT_MS = 15_000
const MAX_REDIRECTS = 3

/** Returns the URL that the release workflow adds to package.json, or null if this is not a release build. */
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
          detail: `${releasePage}: ${(latest.cause instanceof Error ? latest.cause : latest).message}. Try again later, or check the release page in your browser.`,
        }),
    buttons: { close: 'Close', open: 'Open Release Page' },
  })
  if (choice === 'open') await openInBrowser(releasePage, parent)
}

/** GitHub, Gitea and Forgejo redirect `/releases/latest` to `/releases/tag/v1.2.3`. */
async function findLatestVersion(releasePage: string): Promise<string> {
  const signal = abortAfter(TIMEOUT_MS)
  let url = `${releasePage}/latest`
  // Follow several redirects, because a repository that has moved redirects to its new URL first.
  for (let redirects = 0; ; redirects += 1) {
    const response = await systemFetch(url, { method: 'HEAD', redirect: 'manual', signal })
    const location = response.headers.get('location')
    if (response.status >= 400 || location === null || redirects === MAX_REDIRECTS) {
      throw new Error(`no release was found (HTTP ${response.status})`)
    }
    const found = /\/tag\/v?(\d+\.\d+\.\d+(?:-[\w.]+)?)$/.exec(location)?.[1]
    if (found !== undefined) return found
    url = location
  }
}

/** A prerelease such as 1.0.0-rc.1 is older than 1.0.0. */
function isNewer(candidate: string, current: string): boolean {
  const [candidateNumber = '', candidatePrerelease] = candidate.split('-')
  const [currentNumber = '', currentPrerelease] = current.split('-')
  const order = compareVersions(candidateNumber, currentNumber)
  return order > 0 || (order === 0 && candidatePrerelease === undefined && currentPrerelease !== undefined)
}
