// `deploy` and `restart`: how many tasks, where, with how much, and how they are replaced.
import type { ComposeResources, ComposeService, ComposeUpdateConfig } from '../composeFile.ts'
import { type Converting, ifGiven, type Json, type Path, unlessEmpty } from './converting.ts'

/** Spec.Mode. */
export function modeOf(converting: Converting, service: ComposeService): Json {
  const { mode = '', replicas } = service.deploy ?? {}
  const path = ['services', service.name, 'deploy']
  const counted = (): void => {
    if (replicas === undefined) return
    converting.complain(
      [...path, 'replicas'],
      `The service ${service.name} is ${mode} and asks for ${replicas} replicas; it runs once on each node.`,
      'Leave replicas out, or use the mode replicated or replicated-job.',
    )
  }
  switch (mode) {
    case '':
    case 'replicated':
      return { Replicated: ifGiven('Replicas', replicas) }
    case 'replicated-job':
      return {
        ReplicatedJob: { ...ifGiven('MaxConcurrent', replicas), ...ifGiven('TotalCompletions', replicas) },
      }
    case 'global':
      counted()
      return { Global: {} }
    case 'global-job':
      counted()
      return { GlobalJob: {} }
    default:
      converting.complain(
        [...path, 'mode'],
        `The mode ${mode} of ${service.name} is not known.`,
        'Use replicated, global, replicated-job or global-job.',
      )
      return {}
  }
}

/** Spec.UpdateConfig and .RollbackConfig; undefined where the file has none. */
export const updateConfigOf = (config: ComposeUpdateConfig | undefined): Json | undefined =>
  config === undefined
    ? undefined
    : {
        Parallelism: config.parallelism ?? 1,
        ...unlessEmpty('Delay', config.delay),
        ...unlessEmpty('FailureAction', config.failure_action),
        ...unlessEmpty('Monitor', config.monitor),
        MaxFailureRatio: asFloat32(config.max_failure_ratio ?? 0),
        Order: config.order ?? '',
      }

/** The shortest number that is the same in 32 bits, in which the CLI keeps and sends it: 0.333333333 is 0.33333334. */
export function asFloat32(value: number): number {
  const kept = Math.fround(value)
  for (let digits = 1; digits < 9; digits++) {
    const short = Number(kept.toPrecision(digits))
    if (Math.fround(short) === kept) return short
  }
  return Number(kept.toPrecision(9))
}

/** TaskTemplate.Resources. */
export function resourcesOf(converting: Converting, service: ComposeService): Json {
  const { limits, reservations } = service.deploy?.resources ?? {}
  const path = ['services', service.name, 'deploy', 'resources']
  return {
    ...ifGiven(
      'Limits',
      limits && {
        ...amounts(converting, service, limits, [...path, 'limits']),
        ...unlessEmpty('Pids', limits.pids),
      },
    ),
    ...ifGiven(
      'Reservations',
      reservations && {
        ...amounts(converting, service, reservations, [...path, 'reservations']),
        ...unlessEmpty('GenericResources', (reservations.generic_resources ?? []).map(genericOf)),
      },
    ),
  }
}

function amounts(
  converting: Converting,
  service: ComposeService,
  resources: ComposeResources,
  path: Path,
): Json {
  const nano = nanoCpus(resources.cpus ?? '')
  if (typeof nano === 'string') {
    converting.complain(
      [...path, 'cpus'],
      `The cpus of ${service.name}, ${resources.cpus ?? ''}, ${nano}`,
      'Write it as in 0.5 or 2.',
    )
    return {}
  }
  return { ...unlessEmpty('NanoCPUs', nano), ...unlessEmpty('MemoryBytes', resources.memory) }
}

const genericOf = ({
  discrete_resource_spec: spec,
}: NonNullable<ComposeResources['generic_resources']>[number]): Json =>
  spec === undefined
    ? {}
    : { DiscreteResourceSpec: { ...unlessEmpty('Kind', spec.kind), ...unlessEmpty('Value', spec.value) } }

/** Billionths of a CPU of `0.5` or `2`; else what is wrong with it. */
export function nanoCpus(text: string): number | string {
  if (text === '') return 0
  const [, whole = '', fraction = ''] = /^\+?(\d*)\.?(\d*)$/.exec(text) ?? []
  if (whole + fraction === '') return 'are not a number.'
  if (/[1-9]/.test(fraction.slice(9))) return 'are finer than a billionth of a CPU.'
  return Number(whole + fraction.slice(0, 9).padEnd(9, '0'))
}

/** TaskTemplate.RestartPolicy: of `deploy`, else of the key `restart` that is for one machine. */
export function restartPolicyOf(converting: Converting, service: ComposeService): Json | undefined {
  const policy = service.deploy?.restart_policy
  if (policy !== undefined) {
    return {
      ...unlessEmpty('Condition', policy.condition),
      ...ifGiven('Delay', policy.delay),
      ...ifGiven('MaxAttempts', policy.max_attempts),
      ...ifGiven('Window', policy.window),
    }
  }
  return restartOf(converting, service)
}

function restartOf(converting: Converting, service: ComposeService): Json | undefined {
  const [kind = '', times, ...more] = (service.restart ?? '').split(':')
  const complain = (what: string): undefined => {
    converting.complain(
      ['services', service.name, 'restart'],
      `The restart policy ${service.restart ?? ''} of ${service.name} ${what}`,
      'Use deploy.restart_policy, with the condition any, on-failure or none.',
    )
    return undefined
  }
  if (more.length > 0) return complain('has more than one number.')
  if (times !== undefined && !/^(?:[+-]?\d+)?$/.test(times))
    return complain('has something else than a number of times.')
  switch (kind) {
    case '':
      return times === undefined ? undefined : complain('has no name before the colon.')
    case 'no':
      return undefined
    case 'always':
    case 'unless-stopped':
      return { Condition: 'any' }
    case 'on-failure':
      return { Condition: 'on-failure', MaxAttempts: unsigned(Number(times ?? 0)) }
    default:
      return complain('is not known.')
  }
}

/** The CLI keeps -1 in 64 bits without a sign. What is nearest to that and fits them is sent: engines refuse numbers below 0. */
const unsigned = (count: number): number => (count < 0 ? Math.min(2 ** 64 + count, 2 ** 64 - 2048) : count)

/** TaskTemplate.Placement. */
export function placementOf(service: ComposeService): Json {
  const { constraints, preferences, max_replicas_per_node: most } = service.deploy?.placement ?? {}
  return {
    ...unlessEmpty('Constraints', constraints),
    ...unlessEmpty(
      'Preferences',
      (preferences ?? []).map(({ spread }) => ({ Spread: { SpreadDescriptor: spread ?? '' } })),
    ),
    ...unlessEmpty('MaxReplicas', most),
  }
}

/** Spec.EndpointSpec: ports by the number they are published under. */
export const endpointOf = (service: ComposeService): Json => ({
  ...unlessEmpty('Mode', service.deploy?.endpoint_mode?.toLowerCase()),
  ...unlessEmpty(
    'Ports',
    (service.ports ?? [])
      .toSorted((a, b) => a.published - b.published)
      .map((port) => ({
        ...unlessEmpty('Protocol', port.protocol),
        ...unlessEmpty('TargetPort', port.target),
        ...unlessEmpty('PublishedPort', port.published),
        ...unlessEmpty('PublishMode', port.mode),
      })),
  ),
})
