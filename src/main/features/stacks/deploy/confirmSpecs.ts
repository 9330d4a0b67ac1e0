// Checks a stack's services once more before a deploy succeeds. A service is not polled after it has converged,
// so someone may have changed it while the others were still rolling out. After a failure, finds those that are down.
import { runsToCompletion } from '../../../../shared/model/swarm/service.ts'
import { getPath } from '../../../../shared/util/json.ts'
import type { StepStatus, StepTools } from '../../../core/actions/acceptedAction.ts'
import { formatList } from '../../../core/actions/previewText.ts'
import { trackRequestedSpec } from '../../../core/actions/requestedSpec.ts'
import { retryRequest } from '../../../core/actions/retryRequest.ts'
import { runToEnd } from '../../../core/actions/steps.ts'
import { CONNECTION_TIMEOUT_MS } from '../../../core/jobs/timeouts.ts'
import { listServices } from '../../../core/docker/api/services.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { rawService } from '../../../core/state/read/rawService.ts'
import { normalizeService } from '../../../core/state/records/serviceRecord.ts'
import type { PendingPlan } from '../plan/pendingPlans.ts'
import { STACK_LABEL } from '../../../../shared/util/dockerLabels.ts'

export async function* confirmSpecs(
  updates: AsyncIterable<StepStatus>,
  pending: PendingPlan,
  tools: StepTools,
  stop: AbortSignal,
): AsyncGenerator<StepStatus> {
  const find = (engine: Engine, signal: AbortSignal) => findReplaced(engine, pending, signal)
  for await (const status of updates) {
    if (status.state !== 'converged') {
      // An error in this check must not replace the deploy's result.
      yield await withDownServices(status, tools, stop).catch(() => status)
      continue
    }
    const replaced = await runToEnd(retryRequest(tools, stop, find, CONNECTION_TIMEOUT_MS))
    const end = (state: StepStatus['state'], detail: string) => ({
      ...status,
      state,
      detail,
      log: [...status.log.filter((line) => line !== status.detail), detail],
    })
    if (replaced === null) yield end('stopped', 'Stopped before the final check; all changes were applied')
    else if (replaced.value.length === 0) yield status
    else
      yield end(
        'superseded',
        `Someone else changed or removed ${formatList(replaced.value)} during the deploy`,
      )
  }
}

async function withDownServices(status: StepStatus, tools: StepTools, stop: AbortSignal) {
  if (!['failed', 'paused', 'rolledBack'].includes(status.state)) return status
  const failed = status.steps.flatMap(({ state, facts }) => (state === 'failed' && facts?.services) || [])
  const found = await listServices(await tools.engine(stop), stop, { status: true })
  const stopped = found.map((each) => normalizeService(each)).filter(({ running }) => running === 0)
  const down = failed.filter((name) => stopped.some((each) => each.name === name && !runsToCompletion(each)))
  const detail = `${formatList(down)} ${down.length === 1 ? 'is' : 'are'} down. ${status.detail}`
  return down.length === 0 ? status : { ...status, detail, downServices: down }
}

async function findReplaced(
  engine: Engine,
  { services, plan }: PendingPlan,
  signal: AbortSignal,
): Promise<string[]> {
  const found = await listServices(engine, signal, { filters: { label: [`${STACK_LABEL}=${plan.stack}`] } })
  const byName = new Map(found.map((each) => [getPath(each, 'Spec', 'Name'), each]))
  return services.flatMap(({ name, live, changes }) => {
    if (!byName.has(name)) return name
    const current = rawService.parse(byName.get(name))
    const requested =
      changes || live === null ? engine.requestedSpecs?.get(name) : trackRequestedSpec(live.spec, live.spec)
    if (requested === undefined || current.Version.Index <= requested.replacedVersion) return []
    // A scheduler changes a job's spec for each run.
    return !runsToCompletion(normalizeService(current)) && requested.isReplaced(current) ? name : []
  })
}
