const INITIAL_DELAY_MS = 500
const MAX_DELAY_MS = 5000

/**
 * Returns the retry delay, which doubles with each attempt from 0.5 s up to 5 s. Random jitter shortens it
 * by up to a third, so that multiple windows do not retry at the same time.
 * @param attempt The number of failed attempts so far, starting at 1.
 */
export function backoffMs(attempt: number, random: () => number = Math.random): number {
  const full = Math.min(MAX_DELAY_MS, INITIAL_DELAY_MS * 2 ** Math.min(attempt - 1, 20))
  return Math.round(full * (1 - random() / 3))
}
