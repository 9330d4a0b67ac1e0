import { setTimeout } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** Waits before it collects, because a `WeakRef` retains its target until the current task ends. */
export async function collectGarbage(delayMs = 0): Promise<void> {
  await setTimeout(delayMs)
  setFlagsFromString('--expose-gc')
  runInNewContext('gc()')
}
