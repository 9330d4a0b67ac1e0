// Takes snapshots of the log buffer for rendering. Updates are throttled by render time and stop while paused.
import { startTransition, useEffect, useRef, useState } from 'react'
import type { LogBuffer, ShownLine } from './logBuffer.ts'

export interface BufferedLines {
  /** A snapshot that is replaced when new lines arrive. */
  readonly lines: readonly ShownLine[]
  /** The number of lines received while paused. */
  readonly waiting: number
  /** Whether lines are arriving much faster than anyone could read them. */
  readonly isFlood: boolean
}

interface Shown extends BufferedLines {
  readonly buffer: LogBuffer
  readonly upTo: number
}
const nothing: BufferedLines = { lines: [], waiting: 0, isFlood: false }

/** After a render, wait this multiple of its duration to keep the UI responsive. */
const rests = 3
/** A batch this large counts as a flood, which is rendered as a transition every FLOOD_INTERVAL_MS. */
const floodLines = 200
const floodMs = 250

/** @param paused while true the snapshot stays as it is and only `waiting` grows */
export function useBufferedLines(buffer: LogBuffer, paused: boolean): BufferedLines {
  const [shown, setShown] = useState<Shown>({ buffer, ...nothing, upTo: 0 })
  /** The start and end time of the last render. */
  const drawing = useRef({ from: 0, to: 0 })
  useEffect(() => {
    drawing.current.to = performance.now()
    // oxlint-disable-next-line react/exhaustive-deps -- runs for each new snapshot
  }, [shown])

  useEffect(() => {
    let frame: number | null = null
    let timer: ReturnType<typeof setTimeout> | null = null
    const upTo = () => buffer.dropped + buffer.lines.length
    let drawn = 0
    let isFlood = false
    const show = () =>
      setShown((now) =>
        paused && now.buffer === buffer
          ? { ...now, waiting: Math.max(0, upTo() - now.upTo) }
          : { buffer, lines: [...buffer.lines], waiting: 0, isFlood, upTo: upTo() },
      )
    const draw = () => {
      frame = null
      drawing.current.from = performance.now()
      isFlood = drawn > 0 && upTo() - drawn >= floodLines
      drawn = upTo()
      if (!isFlood) return show()
      startTransition(show)
      // Render again later to detect the end of the flood.
      drawSoon()
    }
    const drawSoon = () => {
      const now = performance.now()
      const { from, to } = drawing.current
      const end = to < from ? now : to
      timer ??= setTimeout(
        () => {
          timer = null
          frame ??= requestAnimationFrame(draw)
        },
        Math.max(0, end + (isFlood ? floodMs : rests * (end - from)) - now),
      )
    }
    draw()
    const leave = buffer.subscribe(drawSoon)
    return () => {
      leave()
      if (timer !== null) clearTimeout(timer)
      if (frame !== null) cancelAnimationFrame(frame)
    }
  }, [buffer, paused])
  // Keys restart with each buffer, so lines from the previous buffer must not be returned.
  return shown.buffer === buffer ? shown : nothing
}
