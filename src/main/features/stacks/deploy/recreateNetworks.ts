// After `docker stack rm`, a manager lists the stack's network and reserves its name until the last container on
// that node has stopped. The network looks like any other, until Docker rejects a service that uses it.
import { AppError } from '#shared/errors.ts'
import { formatRoughDuration } from '#shared/text/times.ts'
import type { StepProgress } from '#core/actions/steps.ts'
import { STALL_TIMEOUT_MS } from '#core/jobs/timeouts.ts'
import { getDockerMessage } from '#core/docker/toAppError.ts'
import { pollAttempts } from '#core/jobs/waitUntil.ts'
import type { PendingPlan } from '../plan/pendingPlans.ts'
import { isNameTaken } from './applyService.ts'

type Network = PendingPlan['networks'][number]

const RETRY_DELAY_MS = 1000

/**
 * Sends a service, and calls `create` for as long as Docker cannot find one of the stack's own `networks`.
 * Returns null if `signal` aborts.
 */
export async function* recreateNetworks<T>(
  networks: readonly Network[],
  send: () => AsyncGenerator<StepProgress, T>,
  create: (network: Network) => AsyncGenerator<StepProgress, unknown>,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, T | null> {
  for await (const attempt of pollAttempts({ intervalMs: RETRY_DELAY_MS, signal })) {
    let missing: Network | undefined
    try {
      return yield* send()
    } catch (error) {
      const message = error instanceof AppError ? getDockerMessage(error.cause) : ''
      missing = networks.find(({ name }) => message.includes(`network ${name} not found`))
      if (missing === undefined) throw error
    }
    if (attempt.elapsedMs() >= STALL_TIMEOUT_MS)
      throw new AppError(
        'engine.conflict',
        `The network ${missing.name} was removed, but the manager has not released its name after ${formatRoughDuration(STALL_TIMEOUT_MS)}.`,
        {
          hint: 'Stop the containers that still use it on the manager, or restart Docker there. Then deploy again.',
        },
      )
    const detail = `Waiting for Docker to finish removing the old network ${missing.name}`
    yield { detail, log: attempt.number === 1 ? [detail] : [] }
    try {
      yield* create(missing)
    } catch (error) {
      if (!isNameTaken(error)) throw error
    }
  }
  return null
}
