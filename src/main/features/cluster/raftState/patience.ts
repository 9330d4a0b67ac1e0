// Retries work on a node until the node is reachable again.
import { AppError } from '../../../../shared/errors.ts'
import type { Glimpse } from '../../../core/actions/steps.ts'
import { pause } from '../../../../shared/util/pause.ts'
import { errorMessage } from '../../../../shared/util/errorMessage.ts'

const everyMs = 1000

/** For example, a lost connection or a Docker daemon that is still starting. */
const passes = (error: unknown): boolean =>
  error instanceof AppError &&
  error.code !== 'ssh.hostKeyChanged' &&
  (/^(?:ssh|docker)\./.test(error.code) ||
    [
      'link.lost',
      'timeout',
      'cancelled',
      'connection.notConnected',
      'nodeLink.none',
      'nodeLink.otherMachine',
    ].includes(error.code))

/** `work` must be idempotent. Throws a non-transient error, the last error on timeout, or the abort reason. */
export async function* patiently<T>(
  work: (signal: AbortSignal) => Promise<T>,
  { signal, limitMs }: { readonly signal: AbortSignal; readonly limitMs: number },
): AsyncGenerator<Glimpse, T> {
  const deadline = Date.now() + limitMs
  let away = ''
  for (;;) {
    try {
      return await work(signal)
    } catch (error) {
      signal.throwIfAborted()
      if (!passes(error) || Date.now() > deadline) throw error
      const because = errorMessage(error)
      const detail = `Waiting for the node: ${because}`
      yield away === because ? { detail } : { detail, log: [detail] }
      away = because
    }
    await pause(everyMs, signal)
  }
}
