// Recovers when a JavaScript chunk fails to load. This happens if Swarmdeck is updated while a page is
// open. A network change can also cause it, because that aborts even requests to localhost. Browsers cache
// the failure until the page is reloaded.

/** Matches the messages of Chromium, Firefox and Safari, and Vite's message for stylesheets. */
const chunkErrorPattern =
  /dynamically imported module|importing a module script failed|unable to preload css/i
const STORAGE_KEY = 'swarmdeck.loadedAnewAt'
/** If loading fails again within this time, the error is shown instead. */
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
