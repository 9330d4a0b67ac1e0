// Checks a stack's services once more before a deploy succeeds. A service is not polled after it has converged,
// so someone may have changed it while the others were still rolling out. After a failure, finds those that are down.
import { runsToCompletion } from '#shared/model/swarm/service.ts'
import { getPath } from '#shared/util/json.ts'
import type { StepStatus, StepTools } from '#core/actions/acceptedAction.ts'
import { formatList } from '#core/actions/previewText.ts'
import { trackRequestedSpec } from '#core/actions/requestedSpec.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import { CONNECTION_TIMEOUT_MS } from '#core/jobs/timeouts.ts'
import { listServices } from '#core/docker/api/services.ts'
import type { Engine } from '#core/docker/engine.ts'
import { rawService } from '#core/state/read/rawService.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import type { PendingPlan } from '../plan/pendingPlans.ts'
import type { Check } from './runPhases.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'

const DOWN_CHECK_TIMEOUT_MS = 20_000

export async function* confirmSpecs(
  pending: PendingPlan,
  tools: StepTools,
  stop: AbortSignal,
): ReturnType<Check> {
  const find = (engine: Engine, signal: AbortSignal) => findReplaced(engine, pending, signal)
  const attempts = retryRequest(tools, stop, find, CONNECTION_TIMEOUT_MS)
  let next = await attempts.next()
  for (; next.done !== true; next = await attempts.next()) yield* next.value.log ?? []
  const replaced = next.value
  if (replaced === null)
    return { state: 'stopped', detail: 'Stopped before the final check; all changes were applied' }
  const detail = `Someone else changed or removed ${formatList(replaced.value)} during the deploy`
  return replaced.value.length === 0 ? null : { state: 'superseded', detail }
}

export async function explainDownServices({ state, steps, detail }: StepStatus, tools: StepTools) {
  const failed = steps.flatMap((step) => (step.state === 'failed' && step.facts?.services) || [])
  if (failed.length === 0 || !['failed', 'paused', 'rolledBack'].includes(state)) return {}
  const signal = abortAfter(DOWN_CHECK_TIMEOUT_MS)
  const found = await listServices(await tools.engine(signal), signal, { status: true })
  const stopped = found.map((each) => normalizeService(each)).filter(({ running }) => running === 0)
  const down = failed.filter((name) => stopped.some((each) => each.name === name && !runsToCompletion(each)))
  const text = `${formatList(down)} ${down.length === 1 ? 'is' : 'are'} down. ${detail}`
  return down.length === 0 ? {} : { detail: text, downServices: down }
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
