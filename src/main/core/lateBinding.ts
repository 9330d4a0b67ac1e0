export interface LateBinding<T> {
  /** Throws until `set` has been called, so do not call it during construction. */
  readonly get: () => T
  /** @returns the value */
  readonly set: (value: T) => T
}

/** A reference to a value that is created later, for two objects that call each other at run time. */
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
