// Adds the jest-dom matchers. Also stubs browser APIs that jsdom lacks, such as matchMedia and ResizeObserver.
import '@testing-library/jest-dom/vitest'
import { cleanup, configure } from '@testing-library/react'
import React from 'react'
import { afterAll, afterEach, vi } from 'vitest'

afterEach(cleanup)
afterAll(() => {
  localStorage.clear()
  sessionStorage.clear()
})
// A generous timeout keeps tests from failing on a busy machine.
configure({ asyncUtilTimeout: 20_000 })

// React's development build captures a stack trace for each element until this counter reaches its limit.
const internals: unknown = Reflect.get(
  React,
  '__CLIENT_INTERNALS_DO_NOT_USE_OR_WARN_USERS_THEY_CANNOT_UPGRADE',
)
Object.defineProperty(internals, 'recentlyCreatedOwnerStacks', { get: () => Infinity, set: () => {} })

class NoResizeObserver implements ResizeObserver {
  observe(): void {}
  unobserve(): void {}
  disconnect(): void {}
}
globalThis.ResizeObserver ??= NoResizeObserver

Object.defineProperty(window, 'matchMedia', {
  writable: true,
  value: (query: string) => ({
    // Reduced motion disables transitions, so elements appear immediately.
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

// jsdom lacks `document.fonts`, which autosizing inputs need, and range measurements, which CodeMirror needs.
Object.defineProperty(document, 'fonts', { value: new EventTarget(), configurable: true })
const emptyRect = { x: 0, y: 0, width: 0, height: 0, top: 0, left: 0, right: 0, bottom: 0, toJSON: () => '' }
Range.prototype.getClientRects = () => Object.assign([], { item: () => null })
Range.prototype.getBoundingClientRect = () => emptyRect

Element.prototype.scrollIntoView = vi.fn()
Element.prototype.scrollTo = vi.fn()
// Virtualized lists render rows only if elements have a size. jsdom has no layout, so use fixed sizes.
for (const [name, pixels] of [
  ['offsetHeight', 28],
  ['offsetWidth', 1200],
  ['clientHeight', 800],
  ['clientWidth', 1200],
] as const) {
  Object.defineProperty(HTMLElement.prototype, name, { configurable: true, get: () => pixels })
}
