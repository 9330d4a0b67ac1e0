import { setImmediate, setTimeout } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** Runs a full garbage collection after the delay. */
export async function collectGarbage(delayMs = 0): Promise<void> {
  await setTimeout(delayMs)
  // A `WeakRef` that a timer has just read keeps its target alive until the event loop continues.
  await setImmediate()
  setFlagsFromString('--expose-gc')
  runInNewContext('gc()')
}
