// With autolock, the node key is briefly unencrypted while a new cluster starts. Swarm then encrypts it again.
import type { Shell } from '../../core/hosts/host.ts'
import { inspectRaftNode } from './raftState/inspectNode.ts'
import type { StepProgress } from '../../core/actions/steps.ts'
import { pollAttempts } from '../../core/jobs/waitUntil.ts'

const TIMEOUT_MS = 20_000
const POLL_INTERVAL_MS = 1000

/** Reports a warning on timeout. Throws only connection errors. */
export async function* waitForKeyEncryption(
  shell: (signal: AbortSignal) => Promise<Shell>,
  rootDir: string,
  name: string,
  signal: AbortSignal,
): AsyncGenerator<StepProgress> {
  for await (const attempt of pollAttempts({ intervalMs: POLL_INTERVAL_MS, signal })) {
    if ((await inspectRaftNode(await shell(signal), rootDir, signal)).locked) {
      yield { detail: 'The node key is encrypted again', log: [`The node key on ${name} is encrypted again`] }
      return
    }
    if (attempt.elapsedMs() > TIMEOUT_MS) {
      const detail = `The node key on ${name} is still unencrypted on disk; rotate the unlock key`
      yield { detail, log: [detail] }
      return
    }
  }
}
