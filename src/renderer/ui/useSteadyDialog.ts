// Keeps the control in use from moving when content above it changes. The top edge of the dialog moves instead.
import { useEffect, useRef, type RefObject } from 'react'

/** The minimum distance between the dialog and the window edge. */
const margin = 8

/** @returns a ref for the footer, which stays in place while it is hovered */
export function useSteadyDialog(): RefObject<HTMLDivElement | null> {
  const ref = useRef<HTMLDivElement>(null)
  useEffect(() => {
    const foot = ref.current
    const dialog = foot?.closest<HTMLElement>('[role="dialog"]')
    if (!foot || !dialog) return undefined
    const topOf = (element: Element): number => element.getBoundingClientRect().top
    let footTop = topOf(foot)
    /** The element that was last clicked or typed into. */
    let used: { readonly element: Element; readonly top: number } | null = null
    const note = ({ target }: Event): void => {
      if (target instanceof Element) used = { element: target, top: topOf(target) }
    }
    let lifted = 0
    const steady = new ResizeObserver(() => {
      if (used?.element.isConnected === false) used = null
      const moved = foot.matches(':hover')
        ? topOf(foot) - footTop
        : used === null
          ? 0
          : topOf(used.element) - used.top
      const scrolled = dialog.scrollTop
      dialog.scrollTop += moved
      const rest = moved - (dialog.scrollTop - scrolled)
      const { top, bottom } = dialog.getBoundingClientRect()
      const shift = Math.max(Math.min(rest, top - margin), bottom + margin - window.innerHeight)
      if (shift !== 0) {
        lifted += shift
        dialog.style.translate = `0 ${-lifted}px`
      }
      footTop = topOf(foot)
      if (used !== null) used = { ...used, top: topOf(used.element) }
    })
    steady.observe(dialog)
    // The form can grow inside a scrolling dialog without resizing the dialog.
    if (foot.parentElement !== null) steady.observe(foot.parentElement)
    dialog.addEventListener('pointerdown', note)
    dialog.addEventListener('keydown', note)
    return () => {
      steady.disconnect()
      // Other content may replace the form in the same dialog. A dialog that closes is removed as a whole.
      dialog.style.translate = ''
      dialog.removeEventListener('pointerdown', note)
      dialog.removeEventListener('keydown', note)
    }
  }, [])
  return ref
}
