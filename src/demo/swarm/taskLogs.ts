// Generates task logs. Each line is derived from the task and the line number, so nothing is stored.
import type { DemoTask } from '../swarmObjectSchemas.ts'
import { hash32 } from '../random.ts'
import type { LogFormat } from './logFormats.ts'
import { generateLine } from './logFormats.ts'

export interface OutputLine {
  readonly atMs: number
  /** Nanoseconds to add to `atMs`, because Docker's log timestamps have nanosecond precision. */
  readonly nanos: number
  readonly stream: 'stdout' | 'stderr'
  readonly text: string
}

const LINE_INTERVALS_MS: Readonly<Record<LogFormat, number>> = {
  web: 1400,
  api: 900,
  // Postgres writes a checkpoint every 5 minutes, so its log goes back for days.
  database: 300_000,
  proxy: 1100,
  job: 800,
  plain: 4000,
}
/** Simulates the log driver's retention limit. */
const MAX_LINES = 2000

/**
 * Returns the lines that a task printed after `sinceMs` and up to `untilMs`, oldest first. `tail` limits the
 * result to the most recent lines.
 */
export function outputOf(task: DemoTask, sinceMs: number, untilMs: number, tail = Infinity): OutputLine[] {
  const startedAt = task.startedMs ?? (task.containerId === null ? null : Date.parse(task.since))
  if (startedAt === null) return []
  const format = logFormatOf(task.spec.ContainerSpec?.Image ?? '')
  const interval = LINE_INTERVALS_MS[format]
  const until = Math.min(untilMs, task.endedMs ?? Infinity)
  const last = Math.floor((until - startedAt) / interval)
  const first = Math.max(0, Math.floor((sinceMs - startedAt) / interval) - 1, last - MAX_LINES)
  const lines: OutputLine[] = []
  for (let number = last; number >= first && lines.length < tail; number--) {
    const line = lineOf(task, format, startedAt, interval, number)
    if (line.atMs > sinceMs && line.atMs <= until) lines.push(line)
  }
  lines.reverse()
  const crashedAtMs = task.state === 'failed' ? task.endedMs : null
  if (crashedAtMs !== null && crashedAtMs > sinceMs && crashedAtMs <= untilMs)
    lines.push({
      atMs: crashedAtMs,
      nanos: hash32(task.id, 99) % 1_000_000,
      stream: 'stderr',
      text: getCrashMessage(task),
    })
  return lines.length > tail ? lines.slice(lines.length - tail) : lines
}

function getCrashMessage(task: DemoTask): string {
  if (task.exitCode === 137) return 'fatal: killed'
  return `fatal: cannot start: invalid configuration (exit ${task.exitCode})`
}

function logFormatOf(image: string): LogFormat {
  if (/nginx|\/web:/.test(image)) return 'web'
  if (/traefik/.test(image)) return 'proxy'
  if (/\/(?:api|checkout|search|worker|keycloak)[:/]/.test(image)) return 'api'
  if (/postgres|redis/.test(image)) return 'database'
  if (/backup/.test(image)) return 'job'
  return 'plain'
}

function lineOf(
  task: DemoTask,
  format: LogFormat,
  startedAt: number,
  interval: number,
  number: number,
): OutputLine {
  const chance = hash32(task.id, number * 2 + 1)
  const jitter = number === 0 ? 1 : chance % Math.floor(interval * 0.8)
  const atMs = startedAt + number * interval + jitter
  const output = generateLine(format, {
    number,
    chance,
    time: new Date(atMs).toISOString(),
    client: `10.0.${1 + (chance % 4)}.${2 + (chance % 250)}`,
    ms: 2 + (hash32(task.id, number + 5) % 180),
    isError: number > 2 && chance % 41 === 0,
  })
  return { atMs, nanos: chance % 1_000_000, ...output }
}
