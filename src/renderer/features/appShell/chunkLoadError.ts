// Reloads the page if a JavaScript chunk fails to load, because browsers do not retry a failed chunk without
// a reload. A chunk can fail if Swarmdeck is updated while a page is open. It can also fail after a network
// change, which aborts all requests, even to localhost.

/**
 * Matches the chunk load errors of Chromium, Firefox and Safari, and Vite's error for a stylesheet that
 * failed to load.
 */
const chunkErrorPattern =
  /dynamically imported module|importing a module script failed|unable to preload css/i
const STORAGE_KEY = 'swarmdeck.loadedAnewAt'
/** To prevent a reload loop, a second failure within this time shows the error instead of reloading. */
const RELOAD_COOLDOWN_MS = 20_000

interface Page extends Pick<Window, 'sessionStorage'> {
  readonly location: Pick<Location, 'reload'>
}

export const shouldReload = (error: unknown, { sessionStorage }: Pick<Page, 'sessionStorage'>): boolean =>
  error instanceof Error &&
  chunkErrorPattern.test(error.message) &&
  Date.now() - Number(sessionStorage.getItem(STORAGE_KEY) ?? 0) > RELOAD_COOLDOWN_MS

export function reloadPage({ location, sessionStorage }: Page): void {
  sessionStorage.setItem(STORAGE_KEY, String(Date.now()))
  location.reload()
}
