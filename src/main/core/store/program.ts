// Which run of the program wrote a row, and whether that run still goes on: what is left by one that is gone is for the next.
import { randomUUID } from 'node:crypto'

/** Names this run among all that use the database. */
export const thisProgram = (): string => `${process.pid} ${randomUUID()}`

/** No operation takes as long: a process of that number is another one by then. */
const longestMs = 24 * 60 * 60_000

/**
 * Whether the run that wrote `program` at `at` is gone.
 * @param own this run's name @param lives whether a process of that number runs
 */
export function isGone(
  { program, at }: { readonly program: string; readonly at: string },
  own: string,
  lives: (pid: number) => boolean = processLives,
): boolean {
  const pid = Number(program.split(' ')[0])
  if (program === own) return false
  return pid === process.pid || Date.now() - Date.parse(at) > longestMs || !lives(pid)
}

function processLives(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'EPERM'
  }
}
