import { afterEach, expect, it } from 'vitest'
import { restoreSelectedHost } from './activeHost.ts'

afterEach(() => localStorage.clear())

/** All windows share one `localStorage`, but each window has its own `sessionStorage`. */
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

it('each window keeps its host across reloads, and a new window uses the host of the focused window', () => {
  const local = createWindow()
  expect(restoreSelectedHost(local)).toBeNull()
  localStorage.setItem('swarmdeck.shownHost', 'ops')
  const remote = createWindow()
  expect(restoreSelectedHost(remote)).toBe('ops')
  expect(restoreSelectedHost(local)).toBeNull()

  local.focus()
  expect(restoreSelectedHost(remote)).toBe('ops')
  expect(restoreSelectedHost(createWindow())).toBeNull()
  remote.focus()
  expect(restoreSelectedHost(createWindow())).toBe('ops')
})
