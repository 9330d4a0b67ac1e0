// Detects when a list scrolls faster than its rows can render. It does not trigger on fast computers or for a single jump.
import { useEffect, useState, type RefObject } from 'react'

/** About two screens per second, which is much too fast to read. */
const rushingFrom = 1.5
/** Below this speed, values are readable again. */
const calmBelow = 0.8
/** A gap this long means that a frame was dropped. */
const lateMs = 28
/** Scrolling counts as stopped after this long without an event. */
const restMs = 120

interface Step {
  readonly top: number
  /** In milliseconds. */
  readonly at: number
}

/** @param steps the recent samples of one scroll gesture, oldest first */
export function isRushing(steps: readonly Step[], wasRushing: boolean): boolean {
  const [first, last] = [steps[0], steps.at(-1)]
  if (first === undefined || last === undefined || steps.length < 3) return wasRushing
  const speed = Math.abs(last.top - first.top) / (last.at - first.at)
  if (wasRushing) return speed >= calmBelow
  return speed >= rushingFrom && steps.some(({ at }, index) => at - (steps[index - 1]?.at ?? at) >= lateMs)
}

/** The scroll offset at which fast scrolling started, or null if the list is not scrolling fast. */
export function useRush(scroller: RefObject<HTMLElement | null>): number | null {
  const [from, setFrom] = useState<number | null>(null)
  useEffect(() => {
    const element = scroller.current
    if (element === null) return undefined
    let steps: readonly Step[] = []
    let rest: ReturnType<typeof setTimeout> | undefined
    let rushing = false
    const onScroll = (): void => {
      const before = steps.at(-1)?.top ?? 0
      steps = [...steps.slice(-5), { top: element.scrollTop, at: performance.now() }]
      if (isRushing(steps, rushing) !== rushing) {
        rushing = !rushing
        setFrom(rushing ? before : null)
      }
      const moved = steps
      clearTimeout(rest)
      // A slow frame can delay the next scroll event past the timeout, so wait for one more frame.
      rest = setTimeout(() => requestAnimationFrame(() => steps === moved && stand()), restMs)
    }
    const stand = (): void => {
      steps = []
      rushing = false
      setFrom(null)
    }
    // The capture phase runs before new rows render. After that, reading `scrollTop` would force a layout.
    element.addEventListener('scroll', onScroll, true)
    return () => {
      clearTimeout(rest)
      element.removeEventListener('scroll', onScroll, true)
    }
  }, [scroller])
  return from
}
