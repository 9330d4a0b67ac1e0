// Identifies the Swarmdeck process that wrote a database row. If that process exits, another process can
// detect this and take over the work.
import { randomUUID } from 'node:crypto'

export const createInstanceId = (): string => `${process.pid} ${randomUUID()}`

/**
 * A row older than this counts as abandoned even if its PID is still in use, because the PID probably belongs
 * to a different process by then.
 */
const MAX_AGE_MS = 24 * 60 * 60_000

/**
 * Returns true if the process that wrote a database row has exited. `program` is the instance ID of that
 * process, and `at` is the time of the write.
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
