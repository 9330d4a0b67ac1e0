// Keys typed for a terminal before it has the focus: while its shell is opened, its page drawn, its screen loaded. No field has
// them, and single keys would restart or edit what the page shows. The terminal types them first once it has the focus.
import { isShortcut } from './terminalKeys.ts'

/** Milliseconds after which a terminal that never took the focus gives the keys back to the page. */
const longest = 15_000

const fields = 'input, textarea, select, [contenteditable]'
const controls: Readonly<Record<string, string>> = { Enter: '\r', Backspace: '\x7f', Tab: '\t' }

let typed = ''
let timer: ReturnType<typeof setTimeout> | undefined

function keep(event: KeyboardEvent): void {
  const { key, target } = event
  const text = key.length === 1 ? key : controls[key]
  const isInField = target instanceof Element && target.matches(fields)
  if (text === undefined || isShortcut(event) || isInField) return
  event.preventDefault()
  event.stopImmediatePropagation()
  typed += text
}

/** From now on. Begun again, it goes on with what it has. */
export function keepKeys(): void {
  clearTimeout(timer)
  timer = setTimeout(takeKeys, longest)
  window.addEventListener('keydown', keep, true)
  // A search that closes, or the palette, would still take some.
  const { activeElement } = document
  if (activeElement instanceof HTMLElement && activeElement.matches(fields)) activeElement.blur()
}

/** Ends that. @returns what was typed */
export function takeKeys(): string {
  clearTimeout(timer)
  window.removeEventListener('keydown', keep, true)
  const text = typed
  typed = ''
  return text
}
