/**
 * Use this instead of `Promise.race([work, failure])` in a loop. A race keeps its result in memory for as long as the other
 * promise is pending, which for a stream means every chunk until the stream ends.
 */
export function raceAgainst(failure: Promise<never>): <T>(work: Promise<T>) => Promise<T> {
  const waiting = new Set<(error: unknown) => void>()
  let hasFailed = false
  failure.catch((error: unknown) => {
    hasFailed = true
    for (const reject of waiting) reject(error)
  })
  return (work) => {
    if (hasFailed) return Promise.race([work, failure])
    return new Promise((resolve, reject) => {
      waiting.add(reject)
      void work.then(resolve, reject).finally(() => waiting.delete(reject))
    })
  }
}
