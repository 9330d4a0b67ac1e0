import { beforeEach, expect, it, vi } from 'vitest'
import { helpsToLoadAnew, loadAnew } from './missingPart.ts'

const dropped = new TypeError('Failed to fetch dynamically imported module: http://127.0.0.1/assets/Page.js')
beforeEach(() => sessionStorage.clear())

it('reloads once if a chunk fails to load', () => {
  const reload = vi.fn()
  expect(helpsToLoadAnew(dropped, window)).toBe(true)
  loadAnew({ location: { reload }, sessionStorage })
  expect(reload).toHaveBeenCalledOnce()
  expect(helpsToLoadAnew(dropped, window)).toBe(false)
})

it('reloads if a stylesheet fails to load', () => {
  expect(helpsToLoadAnew(new Error('Unable to preload CSS for /assets/LogsPane.css'), window)).toBe(true)
})

it('does not reload for other errors', () => {
  expect(helpsToLoadAnew(new TypeError('x is not a function'), window)).toBe(false)
})
