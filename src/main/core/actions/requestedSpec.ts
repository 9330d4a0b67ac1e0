// Detects that someone else has replaced the spec that an operation asked for.
import { splitUpdatePin } from '#shared/swarm/temporaryPin.ts'
import { stableStringify, textOf, withPath } from '#shared/util/json.ts'
import { constraintsOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import { canonicalizeSpec } from '../compose/canonicalizeSpec.ts'
import type { RequestedSpec } from '../docker/engine.ts'

const REPLICAS = ['Mode', 'Replicated', 'Replicas']
const FORCE_UPDATE = ['TaskTemplate', 'ForceUpdate']
const CONSTRAINTS = ['TaskTemplate', 'Placement', 'Constraints']
const NETWORKS = ['TaskTemplate', 'Networks']

/**
 * Scaling, restarts and temporary constraints do not replace a spec, unless they undo the request or stop the
 * service.
 * @param before the spec that the request replaces. Null for a new service, and `spec` for an unchanged service.
 */
export function trackRequestedSpec(
  spec: ServiceSpec,
  before: ServiceSpec | null,
  replacedVersion = -1,
): RequestedSpec {
  const replicas = spec.Mode?.Replicated?.Replicas
  const setsReplicas = before !== null && before.Mode?.Replicated?.Replicas !== replicas
  /** The request in the form in which Docker has stored it. */
  let stored = before !== null && matches(toSettings, spec, before) ? before : null
  return {
    replacedVersion,
    isReplaced: ({ Spec: current, PreviousSpec: previous }) => {
      const count = current.Mode?.Replicated?.Replicas
      if (typeof replicas === 'number' && count !== replicas && (setsReplicas || count === 0)) return true
      if ((current.TaskTemplate?.ForceUpdate ?? 0) < (spec.TaskTemplate?.ForceUpdate ?? 0)) return true
      if (stored !== null) return !matches(toSettings, stored, current)
      // Docker drops the fields that its version does not know. Compare all fields only if the previous spec
      // shows that another update followed.
      const wasUpdatedAgain = previous && (before === null || !matches(toSettings, before, previous))
      if (!matches(wasUpdatedAgain ? withoutNetworkIds : toVerbatimFields, spec, current)) return true
      stored = current
      return false
    },
  }
}

const matches = (select: (spec: ServiceSpec) => unknown, one: ServiceSpec, other: ServiceSpec): boolean =>
  stableStringify(select(one)) === stableStringify(select(other))

function toSettings(spec: ServiceSpec): ServiceSpec {
  const [constraints] = splitUpdatePin(constraintsOf(spec))
  const settings = withPath(withPath(spec, CONSTRAINTS, constraints), FORCE_UPDATE, 0)
  return withPath(canonicalizeSpec(settings, new Map()), REPLICAS, 0)
}

/** A request can name a network, but Docker stores its ID. */
function withoutNetworkIds(spec: ServiceSpec): ServiceSpec {
  const networks = (spec.TaskTemplate?.Networks ?? []).map((each) => ({ ...each, Target: '' }))
  return toSettings(withPath(spec, NETWORKS, networks))
}

/** The fields that every Docker version stores as they were sent. */
function toVerbatimFields(spec: ServiceSpec): unknown {
  const settings = toSettings(spec)
  const container = settings.TaskTemplate?.ContainerSpec ?? {}
  const pluck = <Item>(items: readonly Item[] | null | undefined, key: keyof Item) =>
    (items ?? []).map((each) => textOf(each[key])).toSorted()
  return [
    settings.Labels,
    settings.TaskTemplate?.Placement?.Constraints,
    settings.TaskTemplate?.Resources?.Limits,
    container.Healthcheck?.Test,
    ...(['Image', 'Env', 'Command', 'Args', 'Labels', 'User', 'Dir'] as const).map((key) => container[key]),
    pluck(container.Secrets, 'SecretName'),
    pluck(container.Configs, 'ConfigName'),
    pluck(container.Mounts, 'Source'),
    pluck(container.Mounts, 'Target'),
  ]
}
