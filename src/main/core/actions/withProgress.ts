// Turns a function with a progress callback into a generator of step progress.
import type { StepProgress } from './steps.ts'

export type ReportProgress = (detail: string, log?: readonly string[]) => void

/** Yields each progress report from `work`, then returns its result or rethrows its error. */
export async function* withProgress<T>(
  work: (report: ReportProgress) => Promise<T>,
): AsyncGenerator<StepProgress, T> {
  const queue: StepProgress[] = []
  const state = { open: true }
  let wake = (): void => {}
  const report: ReportProgress = (detail, log = []) => {
    queue.push({ detail, log })
    wake()
  }
  const result = work(report).finally(() => {
    state.open = false
    wake()
  })
  // Prevents an unhandled rejection until the promise is awaited below.
  result.catch(() => {})
  for (;;) {
    const next = queue.shift()
    if (next !== undefined) yield next
    else if (state.open) {
      await new Promise<void>((resolve) => {
        wake = resolve
      })
    } else return await result
  }
}
