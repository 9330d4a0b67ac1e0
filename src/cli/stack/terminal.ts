// The surroundings of a command. Tests replace them to run commands without a process.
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
  /** Null if nobody is there to respond. */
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
      // Labels and logs come from the cluster, and must not control the user's terminal.
      const safe = text.replaceAll(/\p{Cc}\[[\d;]*m|[^\P{Cc}\n\t]/gu, '')
      stream.write(hasColor && color ? `\u001B[${COLOR_CODES[color]}m${safe}\u001B[0m\n` : `${safe}\n`)
    }
  }
}
