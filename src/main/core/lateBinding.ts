export interface LateBinding<T> {
  /**
   * Returns the value. Throws if `set` has not been called yet, so do not call `get` while creating the
   * objects that depend on each other.
   */
  readonly get: () => T
  /** Stores the value and returns it. */
  readonly set: (value: T) => T
}

/** Holds a value that is created later. Use it to break a circular dependency between two objects. */
export function lateBinding<T extends object>(name: string): LateBinding<T> {
  let bound: T | undefined
  return {
    get: () => {
      if (bound === undefined) throw new Error(`"${name}" was used before it was created.`)
      return bound
    },
    set: (value) => (bound = value),
  }
}
