export interface LateBinding<T> {
  /**
   * Returns the value, or throws if `set` has not been called yet. Do not call `get` while the objects in the
   * dependency cycle are still being created.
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
