// Doing something on a machine whose link may break meanwhile: it is done again once the machine can be reached.
import { AppError } from '../../../../shared/errors.ts'
import type { Glimpse } from '../../../core/actions/steps.ts'
import { pause } from '../../../../shared/util/pause.ts'
import { errorMessage } from '../../../../shared/util/errorMessage.ts'

const everyMs = 1000

/** What ends by itself: a link that broke, an engine that starts. */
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

/**
 * Tries until it works. @param work must take being done again @param limitMs how long the machine may be away
 * @throws AppError what `work` throws, or the last reason once the time is over; the signal's reason
 */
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
      const detail = `Waiting for the machine: ${because}`
      yield away === because ? { detail } : { detail, log: [detail] }
      away = because
    }
    await pause(everyMs, signal)
  }
}
