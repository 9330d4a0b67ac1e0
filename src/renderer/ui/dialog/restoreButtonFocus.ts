// A button is disabled while it is loading, so it loses focus and keyboard users end up at the top of the page.
// This module focuses the button again after loading, unless the user has focused something else.

/** Applies to all buttons in the document. Returns a cleanup function. */
export function returnFocusAfterBusy(page: Document): () => void {
  let lastFocused: Element | null = null
  const forget = (): void => {
    lastFocused = null
  }
  const observer = new MutationObserver((changes) => {
    for (const { target } of changes) {
      if (!(target instanceof HTMLButtonElement)) continue
      // A button that was just disabled still has focus here, because the observer runs before the browser blurs it.
      if (target.disabled && page.activeElement === target) lastFocused = target
      else if (!target.disabled && lastFocused === target) {
        if (page.activeElement === page.body || page.activeElement === null)
          target.focus({ preventScroll: true })
        forget()
      }
    }
  })
  observer.observe(page, { subtree: true, attributeFilter: ['disabled'] })
  page.addEventListener('pointerdown', forget)
  return () => {
    observer.disconnect()
    page.removeEventListener('pointerdown', forget)
  }
}
