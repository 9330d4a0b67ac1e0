// Work that tells by a callback what it is doing, as the glimpses of a step.
import type { Glimpse } from './steps.ts'

export type Say = (detail: string, log?: readonly string[]) => void

/** Yields what `work` says as it comes; ends with what it answers, or throws as it does. */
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
  // Awaited at the end; until then nobody else hears of a failure.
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
