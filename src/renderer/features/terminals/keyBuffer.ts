// Buffers keystrokes while a terminal is opening, and replays them when the terminal gets focus.
// Without this buffer, the keystrokes would trigger page shortcuts such as restart or edit.
import { isShortcut } from './terminalKeys.ts'

/** Buffering stops if the terminal does not take focus within this time. */
const TIMEOUT_MS = 15_000

const INPUT_SELECTOR = 'input, textarea, select, [contenteditable]'
const CONTROL_CHARACTERS: Readonly<Record<string, string>> = { Enter: '\r', Backspace: '\x7f', Tab: '\t' }

let bufferedText = ''
let timer: ReturnType<typeof setTimeout> | undefined

function bufferKey(event: KeyboardEvent): void {
  const { key, target } = event
  const text = key.length === 1 ? key : CONTROL_CHARACTERS[key]
  const isInField = target instanceof Element && target.matches(INPUT_SELECTOR)
  if (text === undefined || isShortcut(event) || isInField) return
  event.preventDefault()
  event.stopImmediatePropagation()
  bufferedText += text
}

/** Calling this again keeps the buffered keys and restarts the timeout. */
export function startBufferingKeys(): void {
  clearTimeout(timer)
  timer = setTimeout(takeBufferedKeys, TIMEOUT_MS)
  window.addEventListener('keydown', bufferKey, true)
  // Blur the focused input. Otherwise the command palette, for example, would receive keystrokes while it is closing.
  const { activeElement } = document
  if (activeElement instanceof HTMLElement && activeElement.matches(INPUT_SELECTOR)) activeElement.blur()
}

/**
 * Stops buffering.
 * @returns the buffered input
 */
export function takeBufferedKeys(): string {
  clearTimeout(timer)
  window.removeEventListener('keydown', bufferKey, true)
  const text = bufferedText
  bufferedText = ''
  return text
}
