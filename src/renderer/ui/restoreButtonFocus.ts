// A loading button is disabled and loses focus, which sends keyboard users back to the top of the page. This restores the
// focus when the button is enabled again, unless the user has moved it.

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
