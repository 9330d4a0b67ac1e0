// Turns the `swarm.cronjob.*` labels of services into proposals for rules.
import { AppError } from '../../shared/errors.ts'
import { at, textOf, type Json } from '../../shared/json.ts'
import type { AutomationRule } from '../../shared/model/automation.ts'
import type { CronjobProposal, CronjobProposals } from '../../shared/model/cronjob.ts'
import { runsToCompletion, type Service } from '../../shared/model/service.ts'
import type { PlanFinding } from '../../shared/model/stack.ts'
import { listed } from '../actions/consequence.ts'
import type { Engine } from '../engine/engine.ts'
import type { ClusterState } from '../live/clusterState.ts'
import { readService } from '../live/rawService.ts'
import { readSchedule } from './readSchedule.ts'

type LabeledService = Pick<Service, 'name' | 'labels' | 'mode' | 'restart'>

/** The spellings that Go's ParseBool accepts. */
const isTrue = (value: string | undefined): boolean => /^(?:1|t|T|true|True|TRUE)$/.test(value ?? '')

const isCronjobEnabled = ({ labels }: Pick<Service, 'labels'>): boolean =>
  isTrue(labels['swarm.cronjob.enable'])

/** The services that run swarm-cronjob itself, from any registry. */
const findSchedulers = <T extends Pick<Service, 'image' | 'desired'>>(services: Iterable<T>): T[] =>
  [...services].filter(({ image, desired }) => desired > 0 && /(?:^|\/)swarm-cronjob(?:[:@]|$)/.test(image))

const describeDoubleRun = (schedulers: ReadonlyArray<Pick<Service, 'name'>>): string =>
  `swarm-cronjob still runs as ${listed(schedulers.map(({ name }) => name))}, so a job with a rule runs twice. Remove swarm-cronjob, or set swarm.cronjob.enable=false on the job.`

/** @param timeZone the user's; applies if neither the label nor a running swarm-cronjob sets a time zone */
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

/** For the plan of a stack: the labels alone schedule nothing unless swarm-cronjob runs or is part of the stack. */
export function findCronjobLabels(
  wanted: ReadonlyArray<{ readonly name: string; readonly spec: Json }>,
  { services }: Pick<ClusterState, 'services'>,
): PlanFinding[] {
  const jobs = wanted.filter(({ spec }) => isTrue(textOf(at(spec, 'Labels', 'swarm.cronjob.enable'))))
  const [first] = jobs
  if (first === undefined) return []
  const added = wanted.map(({ spec }) => ({
    image: textOf(at(spec, 'TaskTemplate', 'ContainerSpec', 'Image')),
    desired: 1,
  }))
  if (findSchedulers([...services.values(), ...added]).length > 0) return []
  return [
    {
      severity: 'note',
      code: 'plan.cronjobLabels',
      message: `swarm-cronjob does not run in this cluster, so the swarm.cronjob labels of ${listed(jobs.map(({ name }) => name))} schedule nothing without a rule.`,
      hint: 'After the deploy, create rules from the labels on the Automation page.',
      item: first.name,
      place: null,
    },
  ]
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
    return refuse('Docker restarts its task after each run. Set its restart condition to none.')
  const [, timeZone = defaultTimeZone, expression = ''] =
    /^(?:(?:CRON_)?TZ=(\S+)\s+)?(.*)$/s.exec(label) ?? []
  try {
    const schedule = readSchedule(expression, timeZone)
    const rule: CronjobProposal['rule'] = {
      name: `Run ${name}`,
      // swarm-cronjob does not make up for missed runs.
      when: { kind: 'schedule', ...schedule, catchUp: false },
      actions: [{ kind: 'service.restart', service: name }],
      // Without skip-running, swarm-cronjob stops the running task. A rule never does, so it waits instead.
      overlap: isTrue(labels['swarm.cronjob.skip-running']) ? 'skip' : 'wait',
    }
    return { service: name, label, rule, problem: null }
  } catch (error) {
    if (!(error instanceof AppError)) throw error
    return refuse(`${error.message} Create its rule by hand.`)
  }
}
