// An observable value outside React.
export interface LiveValue<T> {
  readonly get: () => T
  /** Returns an unsubscribe function. */
  readonly subscribe: (listener: () => void) => () => void
}

export interface WritableValue<T> extends LiveValue<T> {
  readonly set: (value: T) => void
}

/** Setting the same value again does not notify listeners. */
export function liveValue<T>(initial: T): WritableValue<T> {
  let value = initial
  const listeners = new Set<() => void>()
  return {
    get: () => value,
    set(next) {
      if (Object.is(next, value)) return
      value = next
      for (const listener of listeners) listener()
    },
    subscribe(listener) {
      listeners.add(listener)
      return () => {
        listeners.delete(listener)
      }
    },
  }
}
