// Turns a function with a progress callback into a generator of step progress.
import type { Glimpse } from './steps.ts'

export type Say = (detail: string, log?: readonly string[]) => void

/** Yields each progress report from `work`, then returns its result or rethrows its error. */
export async function* saying<T>(work: (say: Say) => Promise<T>): AsyncGenerator<Glimpse, T> {
  const said: Glimpse[] = []
  const state = { open: true }
  let wake = (): void => {}
  const say: Say = (detail, log = []) => {
    said.push({ detail, log })
    wake()
  }
  const working = work(say).finally(() => {
    state.open = false
    wake()
  })
  // Prevents an unhandled rejection until the promise is awaited below.
  working.catch(() => {})
  for (;;) {
    const next = said.shift()
    if (next !== undefined) yield next
    else if (state.open) {
      await new Promise<void>((resolve) => {
        wake = resolve
      })
    } else return await working
  }
}
