// The input, output and environment of a CLI command. Tests pass a fake to run commands in-process.
import type { Readable, Writable } from 'node:stream'
import type { ReadStream, WriteStream } from 'node:tty'
import type { Target } from './openTarget.ts'

export interface Line {
  readonly text: string
  readonly color?: 'red' | 'green' | 'yellow' | undefined
}
export type Print = (...lines: readonly (Line | string)[]) => void

/** A terminal with the cluster that the command line names. */
export interface TargetTerminal extends Terminal {
  readonly target: Promise<Target>
}

export interface Terminal {
  readonly env: Readonly<Record<string, string | undefined>>
  readonly homeDir: string
  readonly cwd: string
  readonly out: Print
  readonly err: Print
  /** Shows a line until the next output replaces it. Undefined if standard error is not a terminal. */
  readonly showStatus?: ((text: string) => void) | undefined
  /** For data that must pass unchanged. Messages go through `out` and `err`. */
  readonly stdin: Readable & Partial<Pick<ReadStream, 'isTTY' | 'setRawMode'>>
  readonly stdout: Writable & Partial<Pick<WriteStream, 'isTTY' | 'columns' | 'rows'>>
  readonly stderr: Writable
  /** Asks a yes-or-no question. Null if the terminal is not interactive. */
  readonly confirm: ((question: string) => Promise<boolean>) | null
  /** Aborts on Ctrl+C or a termination signal. */
  readonly interrupt: AbortSignal
}

export const INTERRUPTED_EXIT_CODE = 130
const COLOR_CODES = { red: 31, green: 32, yellow: 33 }

/** Strips control characters, so that labels and logs from the cluster cannot inject terminal escape codes. */
export const sanitize = (text: string): string => text.replaceAll(/\p{Cc}\[[\d;]*m|[^\P{Cc}\n\t]/gu, '')

/** Returns `Terminal.showStatus`. An empty text erases the line. */
export function createStatusLine(
  stream: { readonly isTTY?: boolean; readonly columns?: number; write(text: string): unknown },
  env: Terminal['env'],
): Terminal['showStatus'] {
  if (stream.isTTY !== true || env['TERM'] === 'dumb') return undefined
  let shown = ''
  return (text) => {
    const line = sanitize(text)
      .replaceAll(/\s/g, ' ')
      .slice(0, (stream.columns || 80) - 1)
    // Wrapping is turned off meanwhile, because a character can be two columns wide.
    if (line !== shown) stream.write(`\r\u001B[K\u001B[?7l${line}\u001B[?7h`)
    shown = line
  }
}

export function createPrinter(
  stream: { readonly isTTY?: boolean; write(text: string): unknown },
  env: Terminal['env'],
  showStatus?: Terminal['showStatus'],
): Print {
  const hasColor = stream.isTTY === true && !env['NO_COLOR'] && env['TERM'] !== 'dumb'
  return (...lines) => {
    for (const line of lines) {
      const { text, color }: Line = typeof line === 'string' ? { text: line } : line
      showStatus?.('')
      const safe = sanitize(text)
      stream.write(hasColor && color ? `\u001B[${COLOR_CODES[color]}m${safe}\u001B[0m\n` : `${safe}\n`)
    }
  }
}

/** Aligns the columns. */
export function formatTable(rows: ReadonlyArray<readonly string[]>): string[] {
  const widths = rows[0]?.map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0))) ?? []
  return rows.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join('   ')
      .trimEnd(),
  )
}
