// Global dock shortcuts, and the shortcuts that a terminal handles instead of passing them to the shell.

import { isMac } from '../frame/shortcuts.ts'

export const isToggle = (event: KeyboardEvent): boolean =>
  event.ctrlKey && !event.altKey && !event.metaKey && event.code === 'Backquote'

/** 1 to 9 with Alt, or with ⌘ on a Mac, where Option+digit types characters such as | and #. Null for any other key. */
export function getTerminalNumber(event: KeyboardEvent, onMac = isMac): number | null {
  const digit = /^Digit([1-9])$/.exec(event.code)?.[1]
  const hasExactModifiers =
    event.metaKey === onMac && event.altKey !== onMac && !event.ctrlKey && !event.shiftKey
  return digit === undefined || !hasExactModifiers ? null : Number(digit)
}

/** Option on a Mac and AltGr elsewhere type characters; they do not make a shortcut. */
export const isShortcut = (event: KeyboardEvent, onMac = isMac): boolean =>
  !event.getModifierState('AltGraph') && (event.ctrlKey || event.metaKey || (event.altKey && !onMac))

export const isFocusSwitch = (event: KeyboardEvent): boolean => event.key === 'F6'

/** Maps Ctrl (⌘ on a Mac) with plus, minus or zero to 1, -1 or 0. Null for any other key. */
export function fontStep(event: KeyboardEvent): number | null {
  const isCommand = isMac ? event.metaKey && !event.ctrlKey : event.ctrlKey && !event.metaKey
  if (!isCommand || event.altKey) return null
  if (event.key === '+' || event.key === '=') return 1
  // Ctrl+Shift+- is the shell's undo shortcut, so it is not matched.
  if (event.key === '-') return -1
  return event.key === '0' ? 0 : null
}

export const isSearch = (event: KeyboardEvent): boolean =>
  event.code === 'KeyF' && (isMac ? event.metaKey : event.ctrlKey && event.shiftKey)

export const searchKeys: string = isMac ? '⌘F' : 'Ctrl+Shift+F'

/** Ctrl+C interrupts, unless something is selected. */
export const isCopy = (event: KeyboardEvent, hasSelection: boolean): boolean =>
  !isMac && event.ctrlKey && !event.altKey && event.code === 'KeyC' && (event.shiftKey || hasSelection)

/** The browser handles pasting. Plain Ctrl+V goes to the shell, except on Windows, where users expect it to paste. */
export const isPaste = (event: KeyboardEvent): boolean =>
  event.ctrlKey &&
  !event.altKey &&
  event.code === 'KeyV' &&
  (event.shiftKey || /windows/i.test(navigator.userAgent))

export const isDockKey = (event: KeyboardEvent): boolean =>
  isToggle(event) || isFocusSwitch(event) || getTerminalNumber(event) !== null
