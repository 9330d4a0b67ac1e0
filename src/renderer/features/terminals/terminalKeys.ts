// Recognizes the keyboard shortcuts for terminals and the terminal dock. These keys are not sent to the shell.

import { isMac } from '#ui/navigation/shortcuts.ts'

export const isDockToggle = (event: KeyboardEvent): boolean =>
  event.ctrlKey && !event.altKey && !event.metaKey && event.code === 'Backquote'

/**
 * Returns the digit of the shortcuts Alt+1 to Alt+9, or null for other keys. On a Mac, the modifier is ⌘,
 * because Option with a digit types a special character.
 */
export function getTerminalNumber(event: KeyboardEvent, onMac = isMac): number | null {
  const digit = /^Digit([1-9])$/.exec(event.code)?.[1]
  const hasExactModifiers =
    event.metaKey === onMac && event.altKey !== onMac && !event.ctrlKey && !event.shiftKey
  return digit === undefined || !hasExactModifiers ? null : Number(digit)
}

/** Whether a shortcut modifier is held. Option on a Mac and AltGr do not count, because they type characters. */
export const isShortcut = (event: KeyboardEvent, onMac = isMac): boolean =>
  !event.getModifierState('AltGraph') && (event.ctrlKey || event.metaKey || (event.altKey && !onMac))

export const isFocusSwitch = (event: KeyboardEvent): boolean => event.key === 'F6'

/**
 * Returns 1 for Ctrl+plus (larger text), -1 for Ctrl+minus (smaller text), 0 for Ctrl+0 (reset), and null for
 * other keys. On a Mac, the modifier is ⌘.
 */
export function getFontSizeStep(event: KeyboardEvent): number | null {
  const isCommand = isMac ? event.metaKey && !event.ctrlKey : event.ctrlKey && !event.metaKey
  if (!isCommand || event.altKey) return null
  if (event.key === '+' || event.key === '=') return 1
  // Do not match `_` (Ctrl+Shift+minus), which is the shell's undo shortcut.
  if (event.key === '-') return -1
  return event.key === '0' ? 0 : null
}

export const isSearch = (event: KeyboardEvent): boolean =>
  event.code === 'KeyF' && (isMac ? event.metaKey : event.ctrlKey && event.shiftKey)

export const searchKeys: string = isMac ? '⌘F' : 'Ctrl+Shift+F'

/** Ctrl+Shift+C always copies. Ctrl+C copies only if text is selected, and otherwise goes to the shell. */
export const isCopy = (event: KeyboardEvent, hasSelection: boolean): boolean =>
  !isMac && event.ctrlKey && !event.altKey && event.code === 'KeyC' && (event.shiftKey || hasSelection)

/**
 * Returns true for a paste shortcut. Plain Ctrl+V pastes only on Windows. On other systems, it is sent to the
 * shell.
 */
export const isPaste = (event: KeyboardEvent): boolean =>
  event.ctrlKey &&
  !event.altKey &&
  event.code === 'KeyV' &&
  (event.shiftKey || /windows/i.test(navigator.userAgent))

export const isDockKey = (event: KeyboardEvent): boolean =>
  isDockToggle(event) || isFocusSwitch(event) || getTerminalNumber(event) !== null
