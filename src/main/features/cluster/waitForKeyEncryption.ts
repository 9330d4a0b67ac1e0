// With autolock, the node key is briefly unencrypted while a new cluster starts. Swarm then encrypts it again.
import type { Shell } from '../../core/hosts/host.ts'
import { inspectRaftNode } from './raftState/inspectNode.ts'
import type { StepProgress } from '../../core/actions/steps.ts'
import { pause } from '../../../shared/util/pause.ts'

const TIMEOUT_MS = 20_000
const POLL_INTERVAL_MS = 1000

/** Reports a warning on timeout. Throws only connection errors. */
export async function* waitForKeyEncryption(
  shell: (signal: AbortSignal) => Promise<Shell>,
  rootDir: string,
  name: string,
  signal: AbortSignal,
): AsyncGenerator<StepProgress> {
  const deadline = Date.now() + TIMEOUT_MS
  while (!signal.aborted) {
    if ((await inspectRaftNode(await shell(signal), rootDir, signal)).locked) {
      yield { detail: 'The node key is encrypted again', log: [`The node key on ${name} is encrypted again`] }
      return
    }
    if (Date.now() > deadline) {
      const detail = `The node key on ${name} is still unencrypted on disk; rotate the unlock key`
      yield { detail, log: [detail] }
      return
    }
    await pause(POLL_INTERVAL_MS, signal)
  }
}
