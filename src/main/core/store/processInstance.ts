// Identifies the Swarmdeck process that wrote a row, so that another process can take over after it exits.
import { randomUUID } from 'node:crypto'

export const createInstanceId = (): string => `${process.pid} ${randomUUID()}`

/** Older rows count as abandoned even if a process with their PID exists, because the PID was probably reused. */
const MAX_AGE_MS = 24 * 60 * 60_000

/**
 * Whether the process that wrote the row has exited. `program` is its instance ID, and `at` is the time of the write.
 */
export function hasInstanceExited(
  { program, at }: { readonly program: string; readonly at: string },
  currentInstanceId: string,
  isAlive: (pid: number) => boolean = isProcessAlive,
): boolean {
  const pid = Number(program.split(' ')[0])
  if (program === currentInstanceId) return false
  return pid === process.pid || Date.now() - Date.parse(at) > MAX_AGE_MS || !isAlive(pid)
}

function isProcessAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'EPERM'
  }
}
