// Converts `deploy` and `restart`: mode, placement, resources, and update and restart policies.
import type { ComposeResources, ComposeService, ComposeUpdateConfig } from '../composeFile.ts'
import {
  type ConversionContext,
  ifDefined,
  type Json,
  type Path,
  fieldIfNotEmpty,
} from './conversionContext.ts'

/** Builds Spec.Mode. */
export function modeOf(context: ConversionContext, service: ComposeService): Json {
  const { mode = '', replicas } = service.deploy ?? {}
  const path = ['services', service.name, 'deploy']
  const rejectReplicas = (): void => {
    if (replicas === undefined) return
    context.report(
      [...path, 'replicas'],
      `The service ${service.name} sets replicas to ${replicas}, but ${mode} mode runs one task on each node.`,
      'Remove “replicas”, or set “mode” to “replicated” or “replicated-job”.',
    )
  }
  switch (mode) {
    case '':
    case 'replicated':
      return { Replicated: ifDefined('Replicas', replicas) }
    case 'replicated-job':
      return {
        ReplicatedJob: {
          ...ifDefined('MaxConcurrent', replicas),
          ...ifDefined('TotalCompletions', replicas),
        },
      }
    case 'global':
      rejectReplicas()
      return { Global: {} }
    case 'global-job':
      rejectReplicas()
      return { GlobalJob: {} }
    default:
      context.report(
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
        ...fieldIfNotEmpty('Delay', config.delay),
        ...fieldIfNotEmpty('FailureAction', config.failure_action),
        ...fieldIfNotEmpty('Monitor', config.monitor),
        MaxFailureRatio: asFloat32(config.max_failure_ratio ?? 0),
        Order: config.order ?? '',
      }

/**
 * Rounds to float32 precision and drops needless digits, as the Docker CLI does: 0.333333333 becomes
 * 0.33333334.
 */
export function asFloat32(value: number): number {
  const rounded = Math.fround(value)
  for (let digits = 1; digits < 9; digits++) {
    const short = Number(rounded.toPrecision(digits))
    if (Math.fround(short) === rounded) return short
  }
  return Number(rounded.toPrecision(9))
}

/** Builds TaskTemplate.Resources. */
export function resourcesOf(context: ConversionContext, service: ComposeService): Json {
  const { limits, reservations } = service.deploy?.resources ?? {}
  const path = ['services', service.name, 'deploy', 'resources']
  return {
    ...ifDefined(
      'Limits',
      limits && {
        ...convertCpuAndMemory(context, service, limits, [...path, 'limits']),
        ...fieldIfNotEmpty('Pids', limits.pids),
      },
    ),
    ...ifDefined(
      'Reservations',
      reservations && {
        ...convertCpuAndMemory(context, service, reservations, [...path, 'reservations']),
        ...fieldIfNotEmpty(
          'GenericResources',
          (reservations.generic_resources ?? []).map(convertGenericResource),
        ),
      },
    ),
  }
}

function convertCpuAndMemory(
  context: ConversionContext,
  service: ComposeService,
  resources: ComposeResources,
  path: Path,
): Json {
  const nano = parseNanoCpus(resources.cpus ?? '')
  if (typeof nano === 'string') {
    context.report(
      [...path, 'cpus'],
      `The cpus value for ${service.name} (${resources.cpus ?? ''}) ${nano}`,
      'Use a number such as 0.5 or 2.',
    )
    return {}
  }
  return { ...fieldIfNotEmpty('NanoCPUs', nano), ...fieldIfNotEmpty('MemoryBytes', resources.memory) }
}

const convertGenericResource = ({
  discrete_resource_spec: spec,
}: NonNullable<ComposeResources['generic_resources']>[number]): Json =>
  spec === undefined
    ? {}
    : {
        DiscreteResourceSpec: {
          ...fieldIfNotEmpty('Kind', spec.kind),
          ...fieldIfNotEmpty('Value', spec.value),
        },
      }

/**
 * Converts a value such as `0.5` to billionths of a CPU. For invalid input, returns text that completes an
 * error message, such as `is not a number.`
 */
export function parseNanoCpus(text: string): number | string {
  if (text === '') return 0
  const [, whole = '', fraction = ''] = /^\+?(\d*)\.?(\d*)$/.exec(text) ?? []
  if (whole + fraction === '') return 'is not a number.'
  if (/[1-9]/.test(fraction.slice(9))) return 'has more than 9 decimal places.'
  return Number(whole + fraction.slice(0, 9).padEnd(9, '0'))
}

/** Builds TaskTemplate.RestartPolicy from `deploy`, falling back to the Compose key `restart`. */
export function restartPolicyOf(context: ConversionContext, service: ComposeService): Json | undefined {
  const policy = service.deploy?.restart_policy
  if (policy !== undefined) {
    return {
      ...fieldIfNotEmpty('Condition', policy.condition),
      ...ifDefined('Delay', policy.delay),
      ...ifDefined('MaxAttempts', policy.max_attempts),
      ...ifDefined('Window', policy.window),
    }
  }
  return convertRestartKey(context, service)
}

function convertRestartKey(context: ConversionContext, service: ComposeService): Json | undefined {
  const [kind = '', retryCount, ...extraParts] = (service.restart ?? '').split(':')
  const report = (problem: string): undefined => {
    context.report(
      ['services', service.name, 'restart'],
      `The restart policy “${service.restart ?? ''}” for ${service.name} ${problem}`,
      'Use deploy.restart_policy, with the condition “any”, “on-failure” or “none”.',
    )
    return undefined
  }
  if (extraParts.length > 0) return report('has more than one number.')
  if (retryCount !== undefined && !/^(?:[+-]?\d+)?$/.test(retryCount))
    return report('has a retry count that is not a number.')
  switch (kind) {
    case '':
      return retryCount === undefined ? undefined : report('has no name before the colon.')
    case 'no':
      return undefined
    case 'always':
    case 'unless-stopped':
      return { Condition: 'any' }
    case 'on-failure':
      return { Condition: 'on-failure', MaxAttempts: toUint64(Number(retryCount ?? 0)) }
    default:
      return report('is not valid.')
  }
}

/**
 * Wraps a negative retry count around to a large number, as the Docker CLI's cast to uint64 does. Docker
 * would reject the negative value.
 */
const toUint64 = (count: number): number => (count < 0 ? Math.min(2 ** 64 + count, 2 ** 64 - 2048) : count)

/** Builds TaskTemplate.Placement. */
export function placementOf(service: ComposeService): Json {
  const { constraints, preferences, max_replicas_per_node: maxReplicas } = service.deploy?.placement ?? {}
  return {
    ...fieldIfNotEmpty('Constraints', constraints),
    ...fieldIfNotEmpty(
      'Preferences',
      (preferences ?? []).map(({ spread }) => ({ Spread: { SpreadDescriptor: spread ?? '' } })),
    ),
    ...fieldIfNotEmpty('MaxReplicas', maxReplicas),
  }
}

/** Builds Spec.EndpointSpec, sorted by published port. */
export const endpointOf = (service: ComposeService): Json => ({
  ...fieldIfNotEmpty('Mode', service.deploy?.endpoint_mode?.toLowerCase()),
  ...fieldIfNotEmpty(
    'Ports',
    (service.ports ?? [])
      .toSorted((a, b) => a.published - b.published)
      .map((port) => ({
        ...fieldIfNotEmpty('Protocol', port.protocol),
        ...fieldIfNotEmpty('TargetPort', port.target),
        ...fieldIfNotEmpty('PublishedPort', port.published),
        ...fieldIfNotEmpty('PublishMode', port.mode),
      })),
  ),
})
