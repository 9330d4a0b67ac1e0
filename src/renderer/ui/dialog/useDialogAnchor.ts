// When a dialog's content changes height, shifts the dialog so that the active control stays in place.
import { useEffect, useRef, type RefObject } from 'react'

/** The minimum distance between the dialog and the window edge. */
const MARGIN_PX = 8

/** @returns a ref for the dialog footer. The footer is kept in place while the pointer is over it. */
export function useDialogAnchor(): RefObject<HTMLDivElement | null> {
  const ref = useRef<HTMLDivElement>(null)
  useEffect(() => {
    const footer = ref.current
    const dialog = footer?.closest<HTMLElement>('[role="dialog"]')
    if (!footer || !dialog) return undefined
    const topOf = (element: Element): number => element.getBoundingClientRect().top
    let footerTop = topOf(footer)
    /** The element that was last clicked or typed into. */
    let anchor: { readonly element: Element; readonly top: number } | null = null
    const setAnchor = ({ target }: Event): void => {
      if (target instanceof Element) anchor = { element: target, top: topOf(target) }
    }
    const savePositions = (): void => {
      footerTop = topOf(footer)
      if (anchor !== null) anchor = { ...anchor, top: topOf(anchor.element) }
    }
    let totalShift = 0
    const restorePosition = (): void => {
      if (anchor?.element.isConnected === false) anchor = null
      const displacement = footer.matches(':hover')
        ? topOf(footer) - footerTop
        : anchor === null
          ? 0
          : topOf(anchor.element) - anchor.top
      const previousScrollTop = dialog.scrollTop
      dialog.scrollTop += displacement
      const remainingShift = displacement - (dialog.scrollTop - previousScrollTop)
      const { top, bottom } = dialog.getBoundingClientRect()
      const shift = Math.max(
        Math.min(remainingShift, top - MARGIN_PX),
        bottom + MARGIN_PX - window.innerHeight,
      )
      if (shift !== 0) {
        totalShift += shift
        dialog.style.translate = `0 ${-totalShift}px`
      }
      savePositions()
    }
    const resizeObserver = new ResizeObserver(restorePosition)
    resizeObserver.observe(dialog)
    // Observe the form too, because it can grow inside a scrolling dialog without resizing the dialog.
    if (footer.parentElement !== null) resizeObserver.observe(footer.parentElement)
    // ResizeObserver fires only at the next frame. If the user releases the mouse button before then, the control
    // has moved and the click is lost. While the button is down, restore the position after every DOM change.
    const mutationObserver = new MutationObserver(restorePosition)
    const onPress = (event: Event): void => {
      setAnchor(event)
      savePositions()
      mutationObserver.observe(dialog, { subtree: true, childList: true, characterData: true })
    }
    const listeners = new AbortController()
    const options = { signal: listeners.signal }
    dialog.addEventListener('pointerdown', onPress, options)
    for (const type of ['pointerup', 'pointercancel'])
      window.addEventListener(type, () => mutationObserver.disconnect(), options)
    dialog.addEventListener('keydown', setAnchor, options)
    dialog.addEventListener('scroll', savePositions, options)
    return () => {
      listeners.abort()
      resizeObserver.disconnect()
      mutationObserver.disconnect()
      // Reset the offset, because the dialog may stay open with different content.
      dialog.style.translate = ''
    }
  }, [])
  return ref
}
