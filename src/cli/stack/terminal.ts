// The input, output and environment of a CLI command. Tests pass a fake to run commands in-process.
export interface Line {
  readonly text: string
  readonly color?: 'red' | 'green' | 'yellow' | undefined
}
export type Print = (...lines: readonly (Line | string)[]) => void

export interface Terminal {
  readonly env: Readonly<Record<string, string | undefined>>
  readonly homeDir: string
  readonly cwd: string
  readonly out: Print
  readonly err: Print
  readonly readStdin: () => Promise<Uint8Array>
  /** Asks a yes-or-no question. Null if the terminal is not interactive. */
  readonly confirm: ((question: string) => Promise<boolean>) | null
  /** Aborts on Ctrl+C or a termination signal. */
  readonly interrupt: AbortSignal
}

const COLOR_CODES = { red: 31, green: 32, yellow: 33 }

export function createPrinter(
  stream: { readonly isTTY?: boolean; write(text: string): unknown },
  env: Terminal['env'],
): Print {
  const hasColor = stream.isTTY === true && !env['NO_COLOR'] && env['TERM'] !== 'dumb'
  return (...lines) => {
    for (const line of lines) {
      const { text, color }: Line = typeof line === 'string' ? { text: line } : line
      // Strip control characters, so that labels and logs from the cluster cannot inject terminal escape codes.
      const safe = text.replaceAll(/\p{Cc}\[[\d;]*m|[^\P{Cc}\n\t]/gu, '')
      stream.write(hasColor && color ? `\u001B[${COLOR_CODES[color]}m${safe}\u001B[0m\n` : `${safe}\n`)
    }
  }
}
