// Detects a log line's level from its text alone.

export type LogLevel = 'error' | 'warn' | 'info' | 'debug' | 'none'
export const logLevels: readonly LogLevel[] = ['error', 'warn', 'info', 'debug', 'none']

const levelsByName: Readonly<Record<string, LogLevel>> = {
  fatal: 'error',
  panic: 'error',
  critical: 'error',
  crit: 'error',
  emerg: 'error',
  alert: 'error',
  error: 'error',
  err: 'error',
  eror: 'error',
  warning: 'warn',
  warn: 'warn',
  wrn: 'warn',
  notice: 'info',
  info: 'info',
  inf: 'info',
  debug: 'debug',
  dbg: 'debug',
  trace: 'debug',
  trc: 'debug',
}
const names = Object.keys(levelsByName).join('|')
/** Matches fields such as `level=warn`, `"level":"error"` and `severity: INFO`. */
const labeledLevelPattern = new RegExp(`(?:level|lvl|severity)"?\\s*[=:]\\s*"?(${names})\\b`, 'i')
/** An uppercase or bracketed level near the start of the line: `[error]`, `ERROR:`, `WARN `. */
const bareLevelPattern = new RegExp(
  `(?:^|[\\s|\\]])(?:\\[(${names})\\]|(${names.toUpperCase()})(?=[\\s:\\]|]))`,
)
const bracketedLevelPattern = new RegExp(`\\[(${names})\\]`, 'i')
/** Matches a level at the start of the line, as in `Error: no such file`. */
const leadingLevelPattern = new RegExp(`^(${names}):\\s`, 'i')
/** The pino and bunyan loggers write levels as numbers, from 10 (trace) to 60 (fatal). */
const numericLevelPattern = /"level":\s*(\d0)\b/
const MAX_SCAN_LENGTH = 160

/** @param text a log line without its line ending */
export function logLevel(text: string): LogLevel {
  const head = text.length > MAX_SCAN_LENGTH ? text.slice(0, MAX_SCAN_LENGTH) : text
  const levelName =
    labeledLevelPattern.exec(head)?.[1] ??
    bracketedLevelPattern.exec(head)?.[1] ??
    leadingLevelPattern.exec(head)?.[1]
  if (levelName !== undefined) return levelsByName[levelName.toLowerCase()] ?? 'none'
  const number = numericLevelPattern.exec(head)?.[1]
  if (number !== undefined) return fromNumber(Number(number))
  const match = bareLevelPattern.exec(head)
  const word = match?.[1] ?? match?.[2]
  if (word !== undefined) return levelsByName[word.toLowerCase()] ?? 'none'
  return 'none'
}

function fromNumber(level: number): LogLevel {
  if (level >= 50) return 'error'
  if (level === 40) return 'warn'
  if (level === 30) return 'info'
  return 'debug'
}

/** Whether a line continues a stack trace. */
export function isTraceFrame(text: string): boolean {
  return /^(?:\s+at\s|\s+File "|\s*\.{3} \d+ more|Caused by: |\t\S+\(|\s{4,}\S.*:\d+(?::\d+)?\)?$|goroutine \d+ \[)/.test(
    text,
  )
}
