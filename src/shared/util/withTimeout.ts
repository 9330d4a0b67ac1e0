/** Returns a signal that aborts when `signal` does, or after the timeout. */
export const withTimeout = (signal: AbortSignal, timeoutMs: number): AbortSignal =>
  AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)])
