// Handles a migration that fails after services have switched: names the cause, and offers the way back.
import { migrateVolume } from '#shared/actions/storage.ts'
import { AppError } from '#shared/errors.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { StepStatus, StepTools } from '#core/actions/acceptedAction.ts'
import { readLogTail } from '#core/logs/readLogTail.ts'
import { explainDeniedChown } from '#core/state/health/mountFailure.ts'
import { readServiceMounts } from '../mounts/serviceMounts.ts'
import type { MigrateAction, MigrationPlan } from './migrationPlan.ts'

const TIMEOUT_MS = 20_000
const MAX_LOG_LINES = 20

interface Migration {
  readonly action: MigrateAction
  readonly plan: MigrationPlan
  /** The number of steps before the old volume is removed. */
  readonly reversibleSteps: number
}

export async function* withWayBack(
  statuses: AsyncIterable<StepStatus>,
  { action, plan, reversibleSteps }: Migration,
  tools: StepTools,
  signal: AbortSignal,
): AsyncGenerator<StepStatus> {
  let last: StepStatus | undefined
  try {
    for await (last of statuses) yield last
  } catch (error) {
    if (!(error instanceof AppError) || last === undefined) throw error
    if (last.steps.slice(reversibleSteps).some(({ facts }) => facts?.isNotStarted !== true)) throw error
    const found = await inspectSwitched(plan, tools, withTimeout(signal, TIMEOUT_MS)).catch(() => null)
    if (found === null || found.names.length === 0) throw error
    const { kind, volume, name, stackFile } = action
    const back = { kind, volume: name, name: volume, options: {}, copy: false, stackFile }
    yield {
      ...last,
      log: [`The volume ${volume} was kept`],
      // The undo takes the options from the old volume, and moves every service of the new one.
      undo:
        found.hasOthers || plan.usage.instances.length === 0
          ? null
          : (migrateVolume.schema.safeParse(back).data ?? null),
      // The failure ends once these services are healthy, which must not hide an unfinished migration.
      ...(found.names.length === plan.services.length && { failedServices: found.names }),
    }
    if (found.cause === null) throw error
    throw new AppError(error.code, `${error.message} ${found.cause}.`, { cause: error })
  }
}

async function inspectSwitched(
  { services, newVolume, isShare }: MigrationPlan,
  tools: StepTools,
  signal: AbortSignal,
) {
  const engine = await tools.engine(signal)
  const users = new Set((await readServiceMounts(engine, signal)).get(newVolume.name)?.map(({ id }) => id))
  const switched = services.filter(({ id }) => users.has(id))
  const logs = await Promise.all(
    (isShare ? switched : []).map(({ id }) =>
      readLogTail(engine, { kind: 'service', id }, MAX_LOG_LINES, signal).catch(() => []),
    ),
  )
  return {
    names: switched.map(({ name }) => name),
    hasOthers: users.size > switched.length,
    cause: explainDeniedChown(logs.flat()),
  }
}
