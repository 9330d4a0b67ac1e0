// Restricts the Chromium session to Swarmdeck's own pages and denies unneeded permissions.
import { protocol, session, type WebContents, type WebPreferences } from 'electron'
import type { Assets } from '../server/assets.ts'

/** A custom scheme is used instead of `file:`, so that pages have an origin and a content security policy. */
export const APP_ORIGIN = 'app://swarmdeck'

export const isAppUrl = (url: string): boolean => url === APP_ORIGIN || url.startsWith(`${APP_ORIGIN}/`)

export const SECURE_PREFERENCES: WebPreferences = {
  contextIsolation: true,
  sandbox: true,
  nodeIntegration: false,
  nodeIntegrationInWorker: false,
  nodeIntegrationInSubFrames: false,
  webSecurity: true,
  allowRunningInsecureContent: false,
  webviewTag: false,
  navigateOnDragDrop: false,
  spellcheck: false,
}

/** Must be called before the app is ready. */
export function registerAppScheme(): void {
  protocol.registerSchemesAsPrivileged([
    { scheme: 'app', privileges: { standard: true, secure: true, supportFetchAPI: true, codeCache: true } },
  ])
}

export function configureSession(assets: Assets): void {
  const { defaultSession } = session
  // Clear the language list. Otherwise Chromium downloads a dictionary from Google at startup, even with spell
  // checking turned off.
  defaultSession.setSpellCheckerLanguages([])

  const isGranted = (permission: string, url: string): boolean =>
    permission === 'clipboard-sanitized-write' && isAppUrl(url)
  defaultSession.setPermissionRequestHandler((_contents, permission, respond, details) =>
    respond(isGranted(permission, details.requestingUrl)),
  )
  defaultSession.setPermissionCheckHandler((_contents, permission, origin) => isGranted(permission, origin))
  defaultSession.setDevicePermissionHandler(() => false)

  protocol.handle('app', (request) => {
    const asset = isAppUrl(request.url) ? assets(new URL(request.url).pathname) : null
    if (asset === null) return new Response(null, { status: 404 })
    return new Response(new Uint8Array(asset.body), { headers: { ...asset.headers } })
  })
}

/** Resolves when the first script has finished loading in any page, or after `timeoutMs`. */
export function waitForPageScript(timeoutMs: number): Promise<void> {
  const { webRequest } = session.defaultSession
  return new Promise<void>((resolve) => {
    webRequest.onCompleted({ urls: ['<all_urls>'], types: ['script'] }, () => resolve())
    setTimeout(resolve, timeoutMs)
  }).then(() => webRequest.onCompleted(null))
}

/** Keeps a page from leaving the app or opening windows. The blocked URL is passed to `openLink` instead. */
export function restrictNavigation(contents: WebContents, openLink: (url: string) => void): void {
  contents.setWindowOpenHandler(({ url }) => {
    openLink(url)
    return { action: 'deny' }
  })
  contents.on('will-navigate', (event) => {
    if (isAppUrl(event.url)) return
    event.preventDefault()
    openLink(event.url)
  })
  contents.on('will-redirect', (event) => {
    if (!isAppUrl(event.url)) event.preventDefault()
  })
  contents.on('will-frame-navigate', (event) => {
    if (!event.isMainFrame) event.preventDefault()
  })
  contents.on('will-attach-webview', (event) => event.preventDefault())
}
