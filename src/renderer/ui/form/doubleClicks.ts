// Makes a double click, or Enter pressed twice, act once. A loading state cannot do this: it starts a render too
// late, a fast request ends before the second click, and that click may land on a new dialog or on the next row.

/** The default double-click time of the operating systems. */
const REPEAT_MS = 500
const CONTROLS = 'button, a[href], [role="option"], .mantine-Modal-overlay'
/** Controls for which every click counts, such as steppers and the buttons of the editor's search. */
const REPEATABLE = '[data-repeatable], .cm-button'

const findControl = ({ target }: Event): Element | null =>
  target instanceof Element ? target.closest(CONTROLS) : null

function ignore(event: Event): void {
  event.preventDefault()
  event.stopImmediatePropagation()
}

/** Applies to all controls in the window. */
export function ignoreDoubleClicks(): void {
  let lastControl: Element | null = null
  let lastClickAt = -Infinity
  let lastEnterAt = -Infinity
  let isSecondEnter = false

  const isRepeat = (event: MouseEvent, control: Element | null): boolean => {
    if (control === lastControl && (control === null || control.matches(REPEATABLE))) return false
    // Enter clicks the focused button, with a click count of 0.
    if (event.detail === 0)
      return isSecondEnter && (control === lastControl || control?.matches('[type="submit"]') === true)
    // The count keeps rising while the user clicks steadily, for example on Retry.
    return event.detail === 2 || (event.detail > 2 && event.timeStamp - lastClickAt < REPEAT_MS)
  }
  const onMouse = (event: MouseEvent): void => {
    if (!event.isTrusted || event.button !== 0) return
    const control = findControl(event)
    if (isRepeat(event, control)) ignore(event)
    else if (event.type === 'mousedown') lastEnterAt = -Infinity
    else {
      lastControl = control
      lastClickAt = event.timeStamp
    }
  }
  const onKeyDown = (event: KeyboardEvent): void => {
    const { key, repeat, target, timeStamp } = event
    const isOn = (selector: string) => target instanceof Element && target.matches(selector)
    isSecondEnter = key === 'Enter' && (repeat || timeStamp - lastEnterAt < REPEAT_MS)
    if (isSecondEnter) return isOn('form input') ? ignore(event) : undefined
    // In a field with a list, the first Enter chooses an option and the second submits the form.
    lastEnterAt = key === 'Enter' && !isOn('[aria-haspopup="listbox"]') ? timeStamp : -Infinity
  }

  // The second mousedown would take the focus from a dialog, or close a menu.
  window.addEventListener('mousedown', onMouse, true)
  window.addEventListener('click', onMouse, true)
  window.addEventListener('keydown', onKeyDown, true)
  window.addEventListener('keyup', () => (isSecondEnter = false), true)
  window.addEventListener('input', () => (lastEnterAt = -Infinity), true)
}
