// Cluster state is immutable, so values derived from it can be cached by object identity.

/** Caches one result per first argument, and reuses it while the other arguments stay identical. */
export function remembered<First extends object, Others extends readonly unknown[], Made>(
  make: (first: First, ...others: Others) => Made,
): (first: First, ...others: Others) => Made {
  const known = new WeakMap<First, { readonly others: Others; readonly made: Made }>()
  return (first, ...others) => {
    const last = known.get(first)
    if (last?.others.every((each, at) => each === others[at]) === true) return last.made
    const made = make(first, ...others)
    known.set(first, { others, made })
    return made
  }
}
