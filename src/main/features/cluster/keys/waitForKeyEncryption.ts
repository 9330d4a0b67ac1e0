// Waits until a manager's TLS key is encrypted on disk again. With autolock enabled, the key is briefly
// unencrypted while a new cluster starts.
import type { Shell } from '#core/hosts/host.ts'
import { inspectRaftNode } from '#core/dockerRestart/inspectNode.ts'
import type { StepProgress } from '#core/actions/steps.ts'
import { pollAttempts } from '#core/jobs/waitUntil.ts'

const TIMEOUT_MS = 20_000
const POLL_INTERVAL_MS = 1000

/**
 * If the key is still unencrypted after the timeout, yields a warning instead of throwing. Connection errors
 * are passed on.
 */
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
