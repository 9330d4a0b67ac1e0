// Detects when a list scrolls faster than its rows can render. A single jump in scroll position does not count.
import { useEffect, useState, type RefObject } from 'react'

/** The minimum speed that counts as fast scrolling: about two screens per second, far too fast to read. */
const FAST_PX_PER_MS = 1.5
/** Fast scrolling ends below this speed, at which the user can read the rows again. */
const SLOW_PX_PER_MS = 0.8
/** If two scroll events are at least this far apart, the browser has dropped a frame. */
const DROPPED_FRAME_MS = 28
/** Time without a scroll event after which scrolling counts as stopped. */
const IDLE_MS = 120

interface ScrollSample {
  readonly top: number
  /** The time of the sample, in milliseconds. */
  readonly at: number
}

/** @param samples the recent scroll positions of one gesture, oldest first */
export function isScrollingFast(samples: readonly ScrollSample[], wasFast: boolean): boolean {
  const [first, last] = [samples[0], samples.at(-1)]
  if (first === undefined || last === undefined || samples.length < 3) return wasFast
  const speed = Math.abs(last.top - first.top) / (last.at - first.at)
  if (wasFast) return speed >= SLOW_PX_PER_MS
  return (
    speed >= FAST_PX_PER_MS &&
    samples.some(({ at }, index) => at - (samples[index - 1]?.at ?? at) >= DROPPED_FRAME_MS)
  )
}

/** The scroll offset at which fast scrolling started, or null if the list is not scrolling fast. */
export function useFastScroll(scroller: RefObject<HTMLElement | null>): number | null {
  const [startOffset, setStartOffset] = useState<number | null>(null)
  useEffect(() => {
    const element = scroller.current
    if (element === null) return undefined
    let samples: readonly ScrollSample[] = []
    let idleTimer: ReturnType<typeof setTimeout> | undefined
    let isFast = false
    const onScroll = (): void => {
      const previousTop = samples.at(-1)?.top ?? 0
      samples = [...samples.slice(-5), { top: element.scrollTop, at: performance.now() }]
      if (isScrollingFast(samples, isFast) !== isFast) {
        isFast = !isFast
        setStartOffset(isFast ? previousTop : null)
      }
      const currentSamples = samples
      clearTimeout(idleTimer)
      // A slow frame can delay the next scroll event past the timeout. Wait one more frame before deciding that
      // scrolling has stopped.
      idleTimer = setTimeout(
        () => requestAnimationFrame(() => samples === currentSamples && onIdle()),
        IDLE_MS,
      )
    }
    const onIdle = (): void => {
      samples = []
      isFast = false
      setStartOffset(null)
    }
    // Listen in the capture phase, before new rows render, so that reading `scrollTop` does not force a layout.
    element.addEventListener('scroll', onScroll, true)
    return () => {
      clearTimeout(idleTimer)
      element.removeEventListener('scroll', onScroll, true)
    }
  }, [scroller])
  return startOffset
}
