// Takes snapshots of the log buffer for rendering. If rendering is slow, snapshots are taken less often.
// No snapshots are taken while the log is paused.
import { startTransition, useEffect, useRef, useState } from 'react'
import type { LogBuffer, DisplayLine } from './logBuffer.ts'

export interface BufferedLines {
  /** A snapshot that is replaced when new lines arrive. */
  readonly lines: readonly DisplayLine[]
  /** The number of lines received while paused. */
  readonly waiting: number
  /** Whether lines are arriving much faster than anyone could read them. */
  readonly isFlood: boolean
}

interface Snapshot extends BufferedLines {
  readonly buffer: LogBuffer
  readonly upTo: number
}
const EMPTY: BufferedLines = { lines: [], waiting: 0, isFlood: false }

/** The pause between renders, as a multiple of the last render's duration. The pause keeps the UI responsive. */
const IDLE_FACTOR = 3
/** If this many lines arrive between renders, rendering is throttled to once per FLOOD_INTERVAL_MS. */
const FLOOD_LINES = 200
const FLOOD_INTERVAL_MS = 250

/** While `paused` is true, the returned lines do not change. New lines are only counted, in `waiting`. */
export function useBufferedLines(buffer: LogBuffer, paused: boolean): BufferedLines {
  const [snapshot, setSnapshot] = useState<Snapshot>({ buffer, ...EMPTY, upTo: 0 })
  /** The start and end time of the last render. */
  const lastRender = useRef({ from: 0, to: 0 })
  useEffect(() => {
    lastRender.current.to = performance.now()
    // oxlint-disable-next-line react/exhaustive-deps -- runs for each new snapshot
  }, [snapshot])

  useEffect(() => {
    let frame: number | null = null
    let timer: ReturnType<typeof setTimeout> | null = null
    const countReceived = () => buffer.dropped + buffer.lines.length
    let renderedCount = 0
    let isFlood = false
    const show = () =>
      setSnapshot((now) =>
        paused && now.buffer === buffer
          ? { ...now, waiting: Math.max(0, countReceived() - now.upTo) }
          : { buffer, lines: [...buffer.lines], waiting: 0, isFlood, upTo: countReceived() },
      )
    const draw = () => {
      frame = null
      lastRender.current.from = performance.now()
      isFlood = renderedCount > 0 && countReceived() - renderedCount >= FLOOD_LINES
      renderedCount = countReceived()
      if (!isFlood) return show()
      startTransition(show)
      // Schedule another render, so that `isFlood` is reset even if no more lines arrive.
      scheduleDraw()
    }
    const scheduleDraw = () => {
      const now = performance.now()
      const { from, to } = lastRender.current
      const end = to < from ? now : to
      timer ??= setTimeout(
        () => {
          timer = null
          frame ??= requestAnimationFrame(draw)
        },
        Math.max(0, end + (isFlood ? FLOOD_INTERVAL_MS : IDLE_FACTOR * (end - from)) - now),
      )
    }
    draw()
    const unsubscribe = buffer.subscribe(scheduleDraw)
    return () => {
      unsubscribe()
      if (timer !== null) clearTimeout(timer)
      if (frame !== null) cancelAnimationFrame(frame)
    }
  }, [buffer, paused])

  // A transition that started before the pause can still replace `snapshot`, so keep the visible lines here.
  const [frozen, setFrozen] = useState<Snapshot | null>(null)
  if (paused && frozen?.buffer !== snapshot.buffer) setFrozen(snapshot)
  if (!paused && frozen !== null) setFrozen(null)

  // Ignore a snapshot of the previous buffer. Line keys are unique only within a buffer, so the old keys
  // would clash with the keys of the new lines.
  if (snapshot.buffer !== buffer) return EMPTY
  return frozen === null ? snapshot : { ...frozen, waiting: snapshot.upTo + snapshot.waiting - frozen.upTo }
}
