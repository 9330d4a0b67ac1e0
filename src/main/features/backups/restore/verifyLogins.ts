// Checks that a restored database responds, and accepts the passwords in its service's variables. A restore brings
// back the passwords from the time of the backup.
import { AppError } from '#shared/errors.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { Step } from '#core/actions/steps.ts'
import { pollAttempts } from '#core/jobs/waitUntil.ts'
import type { BackupTools } from '../backupTools.ts'
import { findRejectedUsers } from '#core/containers/databasePasswords.ts'
import { readRunningDatabase } from '../databases/readServerConfig.ts'
import type { RestorePlan } from './restorePlan.ts'
import { shouldRun } from './verifyRestore.ts'

const START_TIMEOUT_MS = 3 * 60_000
const POLL_INTERVAL_MS = 1000

/** Call before the restore, so that a password that was already out of date does not fail it. */
export function createLoginSteps(plan: RestorePlan, context: ActionContext<BackupTools>): Promise<Step[]> {
  const { backup, users } = plan
  const steps = users.filter(shouldRun).map(async (service) => {
    if (service.database === undefined || service.database.kind === 'redis') return []
    const before = await readRunningDatabase(service, context, findRejectedUsers)
    const isDumped = backup.kind !== 'volume' && backup.service === service.name
    // Any other service may run only a client, or an image with other tools.
    return isDumped || before !== null ? [loginStep(service, before ?? [], plan, context.tools)] : []
  })
  return Promise.all(steps).then((all) => all.flat())
}

const loginStep = (
  service: Service,
  rejectedBefore: readonly string[],
  plan: RestorePlan,
  tools: BackupTools,
): Step => ({
  title: `Log in to ${service.name}`,
  async *run(_, signal) {
    const { name } = service
    yield { detail: `Waiting for ${name} to accept connections` }
    for await (const attempt of pollAttempts({ intervalMs: POLL_INTERVAL_MS, signal })) {
      const rejected = await readRunningDatabase(service, { tools, signal }, findRejectedUsers)
      if (rejected === null && attempt.elapsedMs() < START_TIMEOUT_MS) continue
      if (rejected?.every((user) => rejectedBefore.includes(user)))
        return {
          state: 'done',
          detail:
            rejected.length === 0
              ? ''
              : `As before the restore, the password of ${formatList(rejected)} is rejected`,
        }
      // The service has its data on the restore's node, although the operation fails.
      tools.recordRestore(plan)
      throw rejected === null
        ? new AppError('operation.failed', `${name} does not accept connections after the restore.`, {
            hint: `Check the logs of ${name}.`,
          })
        : new AppError(
            'operation.failed',
            `${name} runs on the restored data, but rejects the current password of ${formatList(rejected)}.`,
            {
              hint: 'The passwords are from the time of the backup. Set the current password in the database again, or give the services the earlier one.',
            },
          )
    }
    return { state: 'stopped' }
  },
})
