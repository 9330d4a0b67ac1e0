// Converts change notifications and polled values into async streams.
import { isDeepStrictEqual } from 'node:util'
import { pause } from '#shared/util/pause.ts'

/**
 * Yields once at the start and then after each change, until `signal` aborts. It yields at most once per
 * `throttleMs`. Changes that happen while the consumer is busy are combined.
 */
export async function* watchChanges(
  subscribe: (listener: () => void) => () => void,
  signal: AbortSignal,
  throttleMs = 0,
): AsyncGenerator<void> {
  let dirty = true
  let wake: () => void = () => {}
  const onChange = (): void => {
    dirty = true
    wake()
  }
  const unsubscribe = subscribe(onChange)
  const onAbort = (): void => wake()
  signal.addEventListener('abort', onAbort)
  try {
    while (!signal.aborted) {
      if (!dirty) {
        await new Promise<void>((resolve) => {
          wake = resolve
        })
        continue
      }
      dirty = false
      yield
      if (throttleMs > 0) await pause(throttleMs, signal)
    }
  } finally {
    unsubscribe()
    signal.removeEventListener('abort', onAbort)
  }
}

/** Polls a value and yields it initially and after each change. Use for data that another process can write. */
export async function* pollChanges<T extends object>(
  read: () => T,
  intervalMs: number,
  signal: AbortSignal,
): AsyncGenerator<T> {
  let previous: T | null = null
  while (!signal.aborted) {
    const value = read()
    if (!isDeepStrictEqual(value, previous)) yield value
    previous = value
    await pause(intervalMs, signal)
  }
}
