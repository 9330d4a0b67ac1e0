// Suggests automation rules based on the `swarm.cronjob.*` labels of services.
import { AppError } from '#shared/errors.ts'
import type { AutomationRule } from '#shared/state/automation.ts'
import {
  findSchedulers,
  isTrueLabel,
  type CronjobProposal,
  type CronjobProposals,
} from '#shared/state/cronjob.ts'
import { runsToCompletion, type Service } from '#shared/model/swarm/service.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { readService } from '#core/state/read/rawService.ts'
import { readSchedule } from './scheduleRunTimes.ts'

type LabeledService = Pick<Service, 'name' | 'labels' | 'mode' | 'restart'>

const isCronjobEnabled = ({ labels }: Pick<Service, 'labels'>): boolean =>
  isTrueLabel(labels['swarm.cronjob.enable'])

const describeDoubleRun = (schedulers: ReadonlyArray<Pick<Service, 'name'>>): string =>
  `swarm-cronjob is still running as ${formatList(schedulers.map(({ name }) => name))}, so any job that also has a Swarmdeck rule will run twice. Remove swarm-cronjob, or set swarm.cronjob.enable=false on the job.`

/**
 * @param timeZone the fallback if neither the service label nor a running swarm-cronjob service sets a time
 * zone
 */
export async function proposeCronjobRules(
  engine: Engine,
  { services }: Pick<ClusterState, 'services'>,
  rules: ReadonlyArray<Pick<AutomationRule, 'when' | 'actions'>>,
  timeZone: string,
  signal: AbortSignal,
): Promise<CronjobProposals> {
  const enabled = [...services.values()].filter(isCronjobEnabled)
  if (enabled.length === 0) return { proposals: [], warning: null }
  const scheduled = new Set(
    rules
      .filter(({ when }) => when.kind === 'schedule')
      .flatMap(({ actions }) =>
        actions.flatMap((each) => (each.kind === 'service.restart' ? each.service : [])),
      ),
  )
  const schedulers = findSchedulers(services.values())
  const [scheduler] = schedulers
  const zone = scheduler === undefined ? timeZone : await readTimeZone(engine, scheduler.id, signal)
  return {
    proposals: enabled
      .filter(({ id, name }) => !scheduled.has(id) && !scheduled.has(name))
      .map((service) => proposeRule(service, zone))
      .toSorted((a, b) => a.service.localeCompare(b.service)),
    warning: scheduler === undefined ? null : describeDoubleRun(schedulers),
  }
}

async function readTimeZone(engine: Engine, serviceId: string, signal: AbortSignal): Promise<string> {
  const { Spec } = await readService(engine, serviceId, signal)
  const variable = Spec.TaskTemplate.ContainerSpec?.Env?.findLast((each) => each.startsWith('TZ='))
  return variable?.replace(/^TZ=:?/, '') || 'UTC'
}

export function proposeRule(service: LabeledService, defaultTimeZone: string): CronjobProposal {
  const { name, labels } = service
  const label = labels['swarm.cronjob.schedule']?.trim() ?? ''
  const refuse = (problem: string): CronjobProposal => ({ service: name, label, rule: null, problem })
  if (label === '') return refuse('The label swarm.cronjob.schedule is missing.')
  if (!runsToCompletion(service))
    return refuse(
      'Docker restarts this service’s task after each run. Set the service’s restart condition to none.',
    )
  const [, timeZone = defaultTimeZone, expression = ''] =
    /^(?:(?:CRON_)?TZ=(\S+)\s+)?(.*)$/s.exec(label) ?? []
  try {
    const schedule = readSchedule(expression, timeZone)
    const rule: CronjobProposal['rule'] = {
      name: `Run ${name}`,
      // swarm-cronjob does not make up for missed runs.
      when: { kind: 'schedule', ...schedule, catchUp: false },
      actions: [{ kind: 'service.restart', service: name }],
      // Without the skip-running label, swarm-cronjob stops a task that is still running. Swarmdeck's rules
      // never stop a task, so the proposed rule waits for the running task to finish instead.
      overlap: isTrueLabel(labels['swarm.cronjob.skip-running']) ? 'skip' : 'wait',
    }
    return { service: name, label, rule, problem: null }
  } catch (error) {
    if (!(error instanceof AppError)) throw error
    return refuse(`${error.message} Create a rule for this service manually.`)
  }
}
