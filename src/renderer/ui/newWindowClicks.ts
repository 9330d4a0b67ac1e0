// Opens a new window on Ctrl-click, Cmd-click or middle-click for elements that cannot be links, such as table
// rows, tabs and SVG shapes. These elements set `data-href` and handle normal clicks themselves.

const MIDDLE_BUTTON = 1

/** Opens a second window in the desktop app and a tab in a browser. Returns a function that removes the listeners. */
export function handleNewWindowClicks(): () => void {
  const stop = new AbortController()
  // The capture phase keeps the element's own handler from navigating this window too.
  const options = { capture: true, signal: stop.signal }
  document.addEventListener('click', openInNewWindow, options)
  document.addEventListener('auxclick', openInNewWindow, options)
  document.addEventListener('mousedown', preventAutoscroll, options)
  return () => stop.abort()
}

function openInNewWindow(event: MouseEvent): void {
  const isNewWindowClick =
    event.type === 'click' ? event.ctrlKey || event.metaKey : event.button === MIDDLE_BUTTON
  const page = isNewWindowClick ? findPage(event) : undefined
  if (page === undefined) return
  event.preventDefault()
  event.stopPropagation()
  // A double click opens one window, not two.
  if (event.detail < 2) window.open(new URL(`#${page}`, location.href), '_blank', 'noopener')
}

/** Prevents the autoscroll that a middle-click starts on Windows for elements other than links. */
function preventAutoscroll(event: MouseEvent): void {
  if (event.button === MIDDLE_BUTTON && findPage(event) !== undefined) event.preventDefault()
}

/** Returns the `data-href` of the clicked element. Ignores clicks on links and controls nested inside it. */
function findPage({ target }: MouseEvent): string | undefined {
  const element = target instanceof Element ? target.closest('a, button, input, [data-href]') : null
  if (element?.getAttribute('aria-disabled') === 'true') return undefined
  return element?.getAttribute('data-href') ?? undefined
}
