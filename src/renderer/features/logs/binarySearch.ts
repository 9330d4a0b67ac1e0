/**
 * Returns the first index in [from, to) for which `predicate` is true, or `to` if there is none. The predicate
 * must also be true for all later indexes.
 */
export function binarySearch(from: number, to: number, predicate: (index: number) => boolean): number {
  let low = from
  let high = to
  while (low < high) {
    const middle = Math.floor((low + high) / 2)
    if (predicate(middle)) high = middle
    else low = middle + 1
  }
  return low
}
