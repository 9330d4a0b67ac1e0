// Notices when a list scrolls faster than this computer draws its rows. A quick computer never does, nor does one jump.
import { useEffect, useState, type RefObject } from 'react'

/** Pixels a millisecond: two windows a second, far too fast to read. */
const rushingFrom = 1.5
/** Slower than this, figures can be read again. */
const calmBelow = 0.8
/** Two frames: one was left out. */
const lateMs = 28
/** So long without a step, the list stands still. */
const restMs = 120

interface Step {
  readonly top: number
  /** Milliseconds. */
  readonly at: number
}

/** @param steps the latest ones of one movement, oldest first */
export function isRushing(steps: readonly Step[], wasRushing: boolean): boolean {
  const [first, last] = [steps[0], steps.at(-1)]
  if (first === undefined || last === undefined || steps.length < 3) return wasRushing
  const speed = Math.abs(last.top - first.top) / (last.at - first.at)
  if (wasRushing) return speed >= calmBelow
  return speed >= rushingFrom && steps.some(({ at }, index) => at - (steps[index - 1]?.at ?? at) >= lateMs)
}

/** How far the list was scrolled when the rush began; null: there is none. */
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
      // Where a frame takes longer than that, the next step comes only with the next frame.
      rest = setTimeout(() => requestAnimationFrame(() => steps === moved && stand()), restMs)
    }
    const stand = (): void => {
      steps = []
      rushing = false
      setFrom(null)
    }
    // Before the new rows are there: after them, `scrollTop` would have the page laid out.
    element.addEventListener('scroll', onScroll, true)
    return () => {
      clearTimeout(rest)
      element.removeEventListener('scroll', onScroll, true)
    }
  }, [scroller])
  return from
}
