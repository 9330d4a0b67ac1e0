// Under autolock a node's key lies open for the moments in which a new cluster begins; swarm locks it again by itself.
import type { Shell } from '../../core/hosts/host.ts'
import { lookAt } from './raftState/look.ts'
import type { Glimpse } from '../../core/actions/steps.ts'
import { pause } from '../../../shared/util/pause.ts'

const patienceMs = 20_000
const everyMs = 1000

/** Until the key on the disk is locked again; says so where that does not happen. Never throws but the link's errors. */
export async function* lockedAgain(
  shell: (signal: AbortSignal) => Promise<Shell>,
  rootDir: string,
  name: string,
  signal: AbortSignal,
): AsyncGenerator<Glimpse> {
  const deadline = Date.now() + patienceMs
  while (!signal.aborted) {
    if ((await lookAt(await shell(signal), rootDir, signal)).locked) {
      yield { detail: 'The key is locked again', log: [`The key of ${name} is locked again on its disk`] }
      return
    }
    if (Date.now() > deadline) {
      const detail = `The key of ${name} is still open on its disk: rotate the unlock key`
      yield { detail, log: [detail] }
      return
    }
    await pause(everyMs, signal)
  }
}
