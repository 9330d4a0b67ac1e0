// Estimates the current CPU usage of each process by comparing two readings, because `ps` reports only total
// CPU time, in whole seconds. Uses the process's lifetime average until the readings are far enough apart.
import type { ContainerProcess } from '#shared/model/containers/process.ts'

export interface ProcessReading {
  /** Unix time in milliseconds. */
  readonly at: number
  readonly processes: readonly ContainerProcess[]
}

/** Readings must be at least this far apart to be compared, because CPU time is rounded to whole seconds. */
const MIN_INTERVAL_MS = 9_000
export const WINDOW_MS = 20_000

/** Appends a reading and drops readings older than `WINDOW_MS`. */
export const appendReading = (
  readings: readonly ProcessReading[],
  next: ProcessReading,
): readonly ProcessReading[] => [
  ...readings.filter(({ at }) => at >= next.at - WINDOW_MS && at < next.at),
  next,
]

/** Returns each PID's CPU usage as a percentage of one core, or null if its usage is unknown. */
export function estimateCpuUsage(readings: readonly ProcessReading[]): ReadonlyMap<number, number | null> {
  const last = readings.at(-1)
  return new Map(last?.processes.map((each) => [each.pid, loadOf(each, last.at, readings)]) ?? [])
}

function loadOf(
  { pid, command, cpuSeconds, elapsedSeconds }: ContainerProcess,
  now: number,
  readings: readonly ProcessReading[],
): number | null {
  if (cpuSeconds === null) return null
  for (const { at, processes } of readings) {
    if (now - at < MIN_INTERVAL_MS) break
    const earlier = processes.find((each) => each.pid === pid && each.command === command)?.cpuSeconds
    if (earlier !== undefined && earlier !== null)
      return (Math.max(0, cpuSeconds - earlier) / ((now - at) / 1000)) * 100
  }
  return elapsedSeconds === null ? null : (cpuSeconds / Math.max(1, elapsedSeconds)) * 100
}
