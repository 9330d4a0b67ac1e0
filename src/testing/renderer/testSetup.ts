// What jsdom lacks and the components need: matchMedia, ResizeObserver, scrolling, and the matchers of jest-dom.
import '@testing-library/jest-dom/vitest'
import { cleanup, configure } from '@testing-library/react'
import { afterAll, afterEach, vi } from 'vitest'

afterEach(cleanup)
afterAll(() => {
  localStorage.clear()
  sessionStorage.clear()
})
// What is waited for comes, or the test hangs: how fast is no matter, on a machine that does three other things meanwhile.
configure({ asyncUtilTimeout: 20_000 })

class NoResizeObserver implements ResizeObserver {
  observe(): void {}
  unobserve(): void {}
  disconnect(): void {}
}
globalThis.ResizeObserver ??= NoResizeObserver

Object.defineProperty(window, 'matchMedia', {
  writable: true,
  value: (query: string) => ({
    // Nothing slides or fades: what a test looks for is there at once, on a busy machine too.
    matches: query === '(prefers-reduced-motion: reduce)',
    media: query,
    onchange: null,
    addListener: vi.fn(),
    removeListener: vi.fn(),
    addEventListener: vi.fn(),
    removeEventListener: vi.fn(),
    dispatchEvent: vi.fn(() => false),
  }),
})

// Fields that grow with their text look at the page's fonts, and CodeMirror measures text.
Object.defineProperty(document, 'fonts', { value: new EventTarget(), configurable: true })
const none = { x: 0, y: 0, width: 0, height: 0, top: 0, left: 0, right: 0, bottom: 0, toJSON: () => '' }
Range.prototype.getClientRects = () => Object.assign([], { item: () => null })
Range.prototype.getBoundingClientRect = () => none

Element.prototype.scrollIntoView = vi.fn()
Element.prototype.scrollTo = vi.fn()
// jsdom lays nothing out: give elements a size, so that virtual rows are drawn.
for (const [name, pixels] of [
  ['offsetHeight', 28],
  ['offsetWidth', 1200],
  ['clientHeight', 800],
  ['clientWidth', 1200],
] as const) {
  Object.defineProperty(HTMLElement.prototype, name, { configurable: true, get: () => pixels })
}
