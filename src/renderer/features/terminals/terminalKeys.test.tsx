import { expect, test } from 'vitest'
import { getTerminalNumber, getFontSizeStep, isCopy, isPaste, isSearch, isShortcut } from './terminalKeys.ts'

const press = (key: string, more: KeyboardEventInit = {}) =>
  new KeyboardEvent('keydown', { key, code: `Key${key.toUpperCase()}`, ctrlKey: true, ...more })

test('a terminal intercepts only the copy, paste, search and font size shortcuts', () => {
  expect(isCopy(press('c'), false)).toBe(false)
  expect(isCopy(press('c'), true)).toBe(true)
  expect(isCopy(press('C', { shiftKey: true }), false)).toBe(true)
  expect([isPaste(press('v')), isPaste(press('V', { shiftKey: true }))]).toEqual([false, true])
  expect([isSearch(press('f')), isSearch(press('F', { shiftKey: true }))]).toEqual([false, true])
  // Ctrl+_ is the shell's undo shortcut, so it must not change the font size.
  const keys = [press('+'), press('='), press('-'), press('0'), press('_', { shiftKey: true })]
  expect(keys.map(getFontSizeStep)).toEqual([1, 1, -1, 0, null])
  expect(getFontSizeStep(press('+', { ctrlKey: false }))).toBeNull()
})

test('Option and AltGr type characters, and ⌘ selects a terminal on a Mac', () => {
  const option7 = press('|', { code: 'Digit7', ctrlKey: false, altKey: true })
  const command7 = press('7', { code: 'Digit7', ctrlKey: false, metaKey: true })
  const altGr7 = press('{', { code: 'Digit7', altKey: true, modifierAltGraph: true })
  expect([option7, command7].map((key) => getTerminalNumber(key, true))).toEqual([null, 7])
  expect([option7, command7, altGr7].map((key) => getTerminalNumber(key, false))).toEqual([7, null, null])
  expect([option7, command7].map((key) => isShortcut(key, true))).toEqual([false, true])
  expect([option7, altGr7].map((key) => isShortcut(key, false))).toEqual([true, false])
})
