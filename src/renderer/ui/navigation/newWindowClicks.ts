// Some elements navigate but cannot be links, such as table rows, tabs and SVG shapes.
// This module opens their `data-href` in a new window on Ctrl-click, Cmd-click or middle-click.
// The elements handle normal clicks themselves.

const MIDDLE_BUTTON = 1

/**
 * Installs the click listeners and returns a function that removes them. The desktop app opens a new window,
 * and a browser opens a new tab.
 */
export function handleNewWindowClicks(): () => void {
  const stop = new AbortController()
  // Intercept the click in the capture phase. Otherwise the element's click handler would also navigate the
  // current window.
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
  // Ignore the second click of a double click, which would open a second window.
  if (event.detail < 2) openPageInNewWindow(page)
}

export function openPageInNewWindow(page: string): void {
  window.open(new URL(`#${page}`, location.href), '_blank', 'noopener')
}

/** On Windows, a middle-click on anything other than a link starts autoscroll. This handler prevents that. */
function preventAutoscroll(event: MouseEvent): void {
  if (event.button === MIDDLE_BUTTON && findPage(event) !== undefined) event.preventDefault()
}

/** Returns the `data-href` of the clicked element. Ignores clicks on links and controls nested inside it. */
function findPage({ target }: MouseEvent): string | undefined {
  const element = target instanceof Element ? target.closest('a, button, input, [data-href]') : null
  if (element?.getAttribute('aria-disabled') === 'true') return undefined
  return element?.getAttribute('data-href') ?? undefined
}
