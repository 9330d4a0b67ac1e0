// Sends command output to the operation log in batches, a few times per second.
import type { StepProgress } from './steps.ts'
import { pause } from '#shared/util/pause.ts'

const FLUSH_INTERVAL_MS = 250
/** No log keeps more lines than this, so sending a larger batch would be pointless. */
export const MAX_BATCH_LINES = 5000

/**
 * Runs `work` and yields its output in batches. The last line of each batch becomes the status message.
 * Flushes the remaining output before it returns the result or rethrows the error.
 */
export async function* streamOutput<T>(
  work: (onLine: (line: string) => void) => Promise<T>,
): AsyncGenerator<StepProgress, T> {
  let buffered: string[] = []
  const finished = new AbortController()
  const result = work((line) => {
    const text = sanitizeLine(line)
    if (text !== '') buffered.push(text)
  }).finally(() => finished.abort())
  result.catch(() => {})
  const flush = (): StepProgress | null => {
    const log = buffered.slice(-MAX_BATCH_LINES)
    const omitted = buffered.length - log.length
    buffered = []
    const detail = log.at(-1)
    if (detail === undefined) return null
    return { detail: detail.slice(0, 200), log: omitted > 0 ? [`… ${omitted} lines omitted …`, ...log] : log }
  }
  while (!finished.signal.aborted) {
    await pause(FLUSH_INTERVAL_MS, finished.signal)
    const progress = flush()
    if (progress !== null) yield progress
  }
  return await result
}

/** Splits streamed text into lines. As on a terminal, `\r` also starts a line. */
export function createLineSplitter(onLine: (line: string) => void): {
  write(text: string): void
  end(): void
} {
  let rest = ''
  return {
    write: (text) => {
      const lines = (rest + text).split(/\r\n|\n|\r/)
      rest = lines.pop() ?? ''
      for (const line of lines) onLine(line)
    },
    end: () => {
      if (rest !== '') onLine(rest)
      rest = ''
    },
  }
}

/** Matches ANSI colors and other terminal control sequences. */
// oxlint-disable-next-line no-control-regex -- the pattern exists to remove them
const CONTROL_SEQUENCES = /\u001B\[[0-9;?]*[A-Za-z]|\u001B[()][A-Z0-9]|[\u0000-\u0008\u000B-\u001F\u007F]/g
const sanitizeLine = (line: string): string => line.replaceAll(CONTROL_SEQUENCES, '').trimEnd().slice(0, 2000)
