// Batches items per animation frame, so that a burst of changes causes one render.

export interface FrameBatch<T> {
  readonly add: (item: T) => void
  readonly close: () => void
}

/** Hidden windows get no animation frames, so a timer flushes the batch instead. */
const HIDDEN_FLUSH_MS = 250

/**
 * Calls `apply` with everything that was added since the last frame.
 * @param getDelayMs returns how long to wait before calling `apply`, or 0 to wait for the next frame
 */
export function frameBatch<T>(
  apply: (items: readonly T[]) => void,
  getDelayMs: () => number = () => 0,
): FrameBatch<T> {
  let pendingItems: T[] = []
  let frame = 0
  let timer: ReturnType<typeof setTimeout> | undefined

  const flush = () => {
    cancelAnimationFrame(frame)
    clearTimeout(timer)
    timer = undefined
    const items = pendingItems
    pendingItems = []
    if (items.length > 0) apply(items)
  }
  return {
    add(item) {
      pendingItems.push(item)
      if (timer !== undefined) return
      const delayMs = getDelayMs()
      if (delayMs === 0) frame = requestAnimationFrame(flush)
      timer = setTimeout(flush, delayMs || HIDDEN_FLUSH_MS)
    },
    close() {
      cancelAnimationFrame(frame)
      clearTimeout(timer)
      pendingItems = []
    },
  }
}
