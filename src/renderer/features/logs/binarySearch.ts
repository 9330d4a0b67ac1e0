/** Binary search for the first index in [from, to) that satisfies a monotonic predicate. Returns `to` if none does. */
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
