// Recovers from a failed chunk load. This happens if Swarmdeck is updated while a page is open, or if the network
// changes mid-request, which aborts even requests to localhost. Browsers cache the failure until a reload.

/** Matches the messages of Chromium, Firefox and Safari, and Vite's message for stylesheets. */
const words = /dynamically imported module|importing a module script failed|unable to preload css/i
const key = 'swarmdeck.loadedAnewAt'
/** If loading fails again within this time, the error is shown instead. */
const onceInMs = 20_000

interface Page extends Pick<Window, 'sessionStorage'> {
  readonly location: Pick<Location, 'reload'>
}

export const helpsToLoadAnew = (error: unknown, { sessionStorage }: Pick<Page, 'sessionStorage'>): boolean =>
  error instanceof Error &&
  words.test(error.message) &&
  Date.now() - Number(sessionStorage.getItem(key) ?? 0) > onceInMs

export function loadAnew({ location, sessionStorage }: Page): void {
  sessionStorage.setItem(key, String(Date.now()))
  location.reload()
}
