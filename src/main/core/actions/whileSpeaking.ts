// Sends the output of verbose work to the operation log in batches, a few times per second.
import type { Glimpse } from './steps.ts'
import { pause } from '../../../shared/util/pause.ts'

const everyMs = 250
/** The operation log keeps no more lines than this. */
const mostLines = 200

/**
 * Runs `work` and yields its output in batches, with the last line as the detail.
 * Flushes the remaining output before it returns the result or rethrows the error.
 */
export async function* whileSpeaking<T>(
  work: (say: (line: string) => void) => Promise<T>,
): AsyncGenerator<Glimpse, T> {
  let waiting: string[] = []
  const ended = new AbortController()
  const working = work((line) => {
    const text = plainLine(line)
    if (text !== '') waiting.push(text)
  }).finally(() => ended.abort())
  working.catch(() => {})
  const told = (): Glimpse | null => {
    const log = waiting.slice(-mostLines)
    const left = waiting.length - log.length
    waiting = []
    const detail = log.at(-1)
    if (detail === undefined) return null
    return { detail: detail.slice(0, 200), log: left > 0 ? [`… ${left} lines omitted …`, ...log] : log }
  }
  while (!ended.signal.aborted) {
    await pause(everyMs, ended.signal)
    const glimpse = told()
    if (glimpse !== null) yield glimpse
  }
  return await working
}

/** Splits streamed text into lines. As on a terminal, `\r` also starts a line. */
export function linesOf(say: (line: string) => void): { write(text: string): void; end(): void } {
  let rest = ''
  return {
    write: (text) => {
      const lines = (rest + text).split(/\r\n|\n|\r/)
      rest = lines.pop() ?? ''
      for (const line of lines) say(line)
    },
    end: () => {
      if (rest !== '') say(rest)
      rest = ''
    },
  }
}

/** Matches ANSI colors and other terminal control sequences. */
// oxlint-disable-next-line no-control-regex -- the pattern exists to remove them
const controls = /\u001B\[[0-9;?]*[A-Za-z]|\u001B[()][A-Z0-9]|[\u0000-\u0008\u000B-\u001F\u007F]/g
const plainLine = (line: string): string => line.replaceAll(controls, '').trimEnd().slice(0, 2000)
