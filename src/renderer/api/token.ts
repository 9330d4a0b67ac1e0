// In a browser, the access token arrives in the URL fragment (`#token=…`), which is never sent to a
// server. The token is moved to local storage, so that other tabs can use it. A cookie is not used,
// because the browser would automatically send it to every port on this host.
const key = 'swarmdeck.token'

/**
 * Moves the token from the URL to local storage and returns it. Falls back to the stored token, or null.
 * If the URL also names a start page (`?page=/c/…`), navigates to that page.
 */
export function takeToken(page: Pick<Window, 'location' | 'history' | 'localStorage'>): string | null {
  const { location, history, localStorage } = page
  const hash = new URLSearchParams(location.hash.replace(/^#/, ''))
  const token = hash.get('token')
  if (token === null || token === '') return localStorage.getItem(key)
  const query = new URLSearchParams(location.search)
  const startPage = query.get('page')
  query.delete('page')
  const rest = query.size === 0 ? '' : `?${query.toString()}`
  const fragment = startPage?.startsWith('/') === true ? `#${startPage}` : ''
  history.replaceState(history.state, '', location.pathname + rest + fragment)
  localStorage.setItem(key, token)
  return token
}
