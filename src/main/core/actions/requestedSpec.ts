// Detects that someone else has replaced the spec that an operation asked for.
import { splitUpdatePin } from '../../../shared/swarm/temporaryPin.ts'
import {
  getPath,
  listOf,
  numberOf,
  recordOf,
  stableStringify,
  textOf,
  withPath,
  type Json,
} from '../../../shared/util/json.ts'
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
export function trackRequestedSpec(spec: Json, before: Json | null, replacedVersion = -1): RequestedSpec {
  const replicas = getPath(spec, ...REPLICAS)
  const setsReplicas = before !== null && getPath(before, ...REPLICAS) !== replicas
  /** The request in the form in which Docker has stored it. */
  let stored = before !== null && matches(toSettings, spec, before) ? before : null
  return {
    replacedVersion,
    isReplaced: ({ Spec: current, PreviousSpec: previous }) => {
      const count = getPath(current, ...REPLICAS)
      if (typeof replicas === 'number' && count !== replicas && (setsReplicas || count === 0)) return true
      if (numberOf(getPath(current, ...FORCE_UPDATE)) < numberOf(getPath(spec, ...FORCE_UPDATE))) return true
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

const matches = (select: (spec: Json) => unknown, one: Json, other: Json): boolean =>
  stableStringify(select(one)) === stableStringify(select(other))

function toSettings(spec: Json): Json {
  const [constraints] = splitUpdatePin(listOf(getPath(spec, ...CONSTRAINTS)).map(textOf))
  const settings = withPath(withPath(spec, CONSTRAINTS, constraints), FORCE_UPDATE, 0)
  return withPath(canonicalizeSpec(settings, new Map()), REPLICAS, 0)
}

/** A request can name a network, but Docker stores its ID. */
function withoutNetworkIds(spec: Json): Json {
  const networks = listOf(getPath(spec, ...NETWORKS)).map((each) => ({ ...recordOf(each), Target: '' }))
  return toSettings(withPath(spec, NETWORKS, networks))
}

/** The fields that every Docker version stores as they were sent. */
function toVerbatimFields(spec: Json): unknown {
  const settings = toSettings(spec)
  const container = recordOf(getPath(settings, 'TaskTemplate', 'ContainerSpec'))
  const pluck = (list: string, key: string) =>
    listOf(container[list])
      .map((each) => textOf(getPath(each, key)))
      .toSorted()
  return [
    settings['Labels'],
    getPath(settings, ...CONSTRAINTS),
    getPath(settings, 'TaskTemplate', 'Resources', 'Limits'),
    getPath(container, 'Healthcheck', 'Test'),
    ...['Image', 'Env', 'Command', 'Args', 'Labels', 'User', 'Dir'].map((key) => container[key]),
    pluck('Secrets', 'SecretName'),
    pluck('Configs', 'ConfigName'),
    pluck('Mounts', 'Source'),
    pluck('Mounts', 'Target'),
  ]
}
