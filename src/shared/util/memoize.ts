// Cluster state is immutable, so values derived from it can be cached by object identity.

/**
 * Caches the last result for each object passed as the first argument. The result is recomputed if any of the
 * other arguments changes.
 */
export function memoize<First extends object, Others extends readonly unknown[], Result>(
  compute: (first: First, ...others: Others) => Result,
): (first: First, ...others: Others) => Result {
  const cache = new WeakMap<First, { readonly others: Others; readonly result: Result }>()
  return (first, ...others) => {
    const last = cache.get(first)
    if (last?.others.every((each, index) => each === others[index]) === true) return last.result
    const result = compute(first, ...others)
    cache.set(first, { others, result })
    return result
  }
}
