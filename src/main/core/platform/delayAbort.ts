/** Returns a signal that aborts `delayMs` after `signal`. Call `end` when the work has finished. */
export function delayAbort(
  signal: AbortSignal,
  delayMs: number,
): { readonly signal: AbortSignal; end(): void } {
  const delayedController = new AbortController()
  let timer: NodeJS.Timeout | undefined
  const startTimer = (): void => {
    timer = setTimeout(() => delayedController.abort(), delayMs)
    timer.unref()
  }
  if (signal.aborted) startTimer()
  else signal.addEventListener('abort', startTimer, { once: true })
  return {
    signal: delayedController.signal,
    end: () => {
      signal.removeEventListener('abort', startTimer)
      clearTimeout(timer)
    },
  }
}
