// Tracks which part of the log is in view: the newest lines, a search match, a point in time or a time span.
import { useState } from 'react'
import type { TimeSpan } from './LogHistogram.tsx'
import type { ScrollTarget } from './LogLines.tsx'
import type { LogTarget } from './logSource.ts'

/** When the user views a log line in context, the log shows this much time before and after that line. */
const CONTEXT_MS = 15_000

export type LogPosition = ReturnType<typeof useLogPosition>

export function useLogPosition(target: LogTarget) {
  /** The key of the line that contains the selected search match. */
  const [hit, setHit] = useState<number | null>(null)
  const [span, setSpan] = useState<TimeSpan | null>(null)
  const [moment, setMoment] = useState<number | null>(null)
  const [scrollTarget, setScrollTarget] = useState<ScrollTarget | null>(null)
  const [following, setFollowing] = useState(true)
  const [lastTarget, setLastTarget] = useState(target)
  if (target !== lastTarget) {
    setLastTarget(target)
    setSpan(null)
    setMoment(null)
    setFollowing(true)
  }
  return {
    hit,
    span,
    moment,
    scrollTarget,
    following,
    follow: (on: boolean) => {
      if (on) {
        setHit(null)
        setSpan(null)
        setMoment(null)
      }
      setFollowing(on)
    },
    clearHit: () => setHit(null),
    clearSpan: () => setSpan(null),
    showHit: (key: number) => {
      setFollowing(false)
      setHit(key)
      setScrollTarget({ key })
    },
    showSpan: (next: TimeSpan | null) => {
      setSpan(next)
      setMoment(null)
      setFollowing(false)
    },
    showMoment: (ms: number) => {
      setSpan(null)
      setMoment(ms)
      setScrollTarget({ ms })
      setFollowing(false)
    },
    showAround: (ms: number) => {
      setFollowing(false)
      setSpan({ from: ms - CONTEXT_MS, to: ms + CONTEXT_MS })
      setScrollTarget({ ms })
    },
  }
}
