import { setImmediate, setTimeout } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** Waits before it collects, because a `WeakRef` retains its target until the current task ends. */
export async function collectGarbage(delayMs = 0): Promise<void> {
  await setTimeout(delayMs)
  // Timers that are due together can run in one task.
  await setImmediate()
  setFlagsFromString('--expose-gc')
  runInNewContext('gc()')
}
