// Work that says much while it is under way: its lines reach the operation's log a few times a second, in bunches.
import type { Glimpse } from './steps.ts'
import { pause } from '../../../shared/util/pause.ts'

const everyMs = 250
/** A bunch longer than the log keeps is of no use. */
const mostLines = 200

/**
 * Runs `work`, which says line after line, and tells each bunch; the last line is what it is doing.
 * Returns what it returns, throws what it throws; everything said before is told.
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
    return { detail: detail.slice(0, 200), log: left > 0 ? [`… ${left} lines left out …`, ...log] : log }
  }
  while (!ended.signal.aborted) {
    await pause(everyMs, ended.signal)
    const glimpse = told()
    if (glimpse !== null) yield glimpse
  }
  return await working
}

/** Text as it comes, cut into its lines; `\r` begins a line anew as on a terminal. */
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

/** Without colours and what else a terminal would do. */
// oxlint-disable-next-line no-control-regex -- these are what is taken out
const controls = /\u001B\[[0-9;?]*[A-Za-z]|\u001B[()][A-Z0-9]|[\u0000-\u0008\u000B-\u001F\u007F]/g
const plainLine = (line: string): string => line.replaceAll(controls, '').trimEnd().slice(0, 2000)
