import { afterEach, expect, it } from 'vitest'
import { restoreChoice } from './activeHost.ts'

afterEach(() => localStorage.clear())

/** Windows share local storage, and each has its own session storage. */
function createWindow() {
  const events = new EventTarget()
  const values = new Map<string, string>()
  return {
    localStorage,
    sessionStorage: {
      getItem: (key: string) => values.get(key) ?? null,
      setItem: (key: string, value: string) => void values.set(key, value),
    },
    addEventListener: events.addEventListener.bind(events),
    focus: () => events.dispatchEvent(new Event('focus')),
  }
}

it('keeps the host of each window across reloads, and passes that of the focused window to a new one', () => {
  const local = createWindow()
  expect(restoreChoice(local)).toBeNull()
  localStorage.setItem('swarmdeck.shownHost', 'ops')
  const remote = createWindow()
  expect(restoreChoice(remote)).toBe('ops')
  expect(restoreChoice(local)).toBeNull()

  local.focus()
  expect(restoreChoice(remote)).toBe('ops')
  expect(restoreChoice(createWindow())).toBeNull()
  remote.focus()
  expect(restoreChoice(createWindow())).toBe('ops')
})
