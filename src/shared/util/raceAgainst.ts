/**
 * Returns a function that works like `Promise.race([work, failure])`, but does not leak memory in a loop.
 * `Promise.race` keeps each result of `work` in memory for as long as `failure` is pending. A loop that reads
 * a stream that way would retain every chunk until the stream ends.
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
