// Converts `deploy` and `restart`: mode, placement, resources, and update and restart policies.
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
      `The service ${service.name} sets ${replicas} replicas, but ${mode} mode runs one task on each node.`,
      'Remove replicas, or set mode to replicated or replicated-job.',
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
        `The service ${service.name} has an unknown mode: ${mode}.`,
        'Use replicated, global, replicated-job or global-job.',
      )
      return {}
  }
}

/** Builds Spec.UpdateConfig or Spec.RollbackConfig. */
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

/** Rounds to the shortest equivalent float32, as the CLI does: 0.333333333 becomes 0.33333334. */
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
      `The cpus value of ${service.name} (${resources.cpus ?? ''}) ${nano}`,
      'Use a number such as 0.5 or 2.',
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

/** Converts a value such as `0.5` to billionths of a CPU. Returns an error phrase if it is invalid. */
export function nanoCpus(text: string): number | string {
  if (text === '') return 0
  const [, whole = '', fraction = ''] = /^\+?(\d*)\.?(\d*)$/.exec(text) ?? []
  if (whole + fraction === '') return 'is not a number.'
  if (/[1-9]/.test(fraction.slice(9))) return 'has more than 9 decimal places.'
  return Number(whole + fraction.slice(0, 9).padEnd(9, '0'))
}

/** Builds TaskTemplate.RestartPolicy from `deploy`, falling back to the Compose key `restart`. */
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
    return complain('has a retry count that is not a number.')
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
      return complain('is not valid.')
  }
}

/** The CLI wraps -1 to a uint64, and Docker rejects negative counts. Uses the nearest double that fits. */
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

/** Builds Spec.EndpointSpec, sorted by published port. */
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
