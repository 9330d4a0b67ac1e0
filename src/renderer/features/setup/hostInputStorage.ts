// Saves the text of the server address field in localStorage, so that the text survives a reload or restart.
// The saved text is deleted once the user adds those servers to the setup.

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
    if (text === '') localStorage.removeItem(getStorageKey(setupId))
    else localStorage.setItem(getStorageKey(setupId), text)
  } catch {
    // Without browser storage, the input lasts only while the page is open.
  }
}
