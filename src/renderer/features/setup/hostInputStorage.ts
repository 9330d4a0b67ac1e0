// Saves the text of the server address field in localStorage, so that the text survives a reload or restart.
// The saved text is deleted once the user adds those servers to the setup.

/** An inventory can contain credentials, and localStorage is not encrypted. */
const SECRET_VARIABLE = /(pass|secret|token)\w*["']?\s*(=|:\s)|PRIVATE KEY/i

const getStorageKey = (setupId: string): string => `swarmdeck.setup.${setupId}.typed`

export function loadHostInput(setupId: string): string {
  try {
    return localStorage.getItem(getStorageKey(setupId)) ?? ''
  } catch {
    return ''
  }
}

export function saveHostInput(setupId: string, text: string): void {
  try {
    if (text === '' || SECRET_VARIABLE.test(text)) localStorage.removeItem(getStorageKey(setupId))
    else localStorage.setItem(getStorageKey(setupId), text)
  } catch {
    // Without browser storage, the input lasts only while the page is open.
  }
}
