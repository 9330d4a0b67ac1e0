// Draws the buffer as it fills, the less often the longer that takes, and holds it still while the user has paused.
import { startTransition, useEffect, useRef, useState } from 'react'
import type { LogBuffer, ShownLine } from './logBuffer.ts'

export interface BufferedLines {
  /** A snapshot; replaced when lines came. */
  readonly lines: readonly ShownLine[]
  /** Lines that came since the pause. */
  readonly waiting: number
  /** They come far faster than anybody reads. */
  readonly isFlood: boolean
}

interface Shown extends BufferedLines {
  readonly buffer: LogBuffer
  readonly upTo: number
}
const nothing: BufferedLines = { lines: [], waiting: 0, isFlood: false }

/** After a drawing the page rests so many times as long as that took, for whatever else the user does there. */
const rests = 3
/** So many new lines at once are a flood that nobody reads: it is drawn in portions, and so many milliseconds apart. */
const floodLines = 200
const floodMs = 250

/** @param paused while true the snapshot stays as it is and only `waiting` grows */
export function useBufferedLines(buffer: LogBuffer, paused: boolean): BufferedLines {
  const [shown, setShown] = useState<Shown>({ buffer, ...nothing, upTo: 0 })
  /** When the last drawing began and ended. */
  const drawing = useRef({ from: 0, to: 0 })
  useEffect(() => {
    drawing.current.to = performance.now()
    // oxlint-disable-next-line react/exhaustive-deps -- with each drawing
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
      // Its end is drawn, too.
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
  // Keys begin anew with each buffer: lines of the one before would be taken for those of this one
  return shown.buffer === buffer ? shown : nothing
}
