// Normalizes a service spec by removing empty values and Docker's defaults. This makes it possible to compare
// a spec that was sent to Docker with the spec that Docker returns.
import { retryLabelKey } from '#shared/compose/certificateRetry.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import { getPath, isRecord, listOf, recordOf, stableStringify, textOf, withPath } from '#shared/util/json.ts'
import { withoutHold } from '../state/read/heldJob.ts'

/** Network names by ID. */
export type NetworkNames = ReadonlyMap<string, string>

/** Empty values in these maps are meaningful and must not be removed. */
const userDefinedMaps = new Set(['Labels', 'Options', 'DriverOpts', 'Sysctls'])
/** For these keys, an empty object differs from a missing one. */
const keepIfEmpty = new Set([
  'Global',
  'ReplicatedJob',
  'GlobalJob',
  'UpdateConfig',
  'RollbackConfig',
  'TmpfsOptions',
])
/** For these keys, Docker distinguishes 0 or false from a missing value (they are pointers in Go). */
const keepIfZero = new Set([
  'Init',
  'Replicas',
  'StopGracePeriod',
  'MaxConcurrent',
  'TotalCompletions',
  'Delay',
  'Window',
])
/** The values that Docker fills in for unset fields. */
const defaults: Readonly<Record<string, string>> = {
  Runtime: 'container',
  Isolation: 'default',
  FailureAction: 'pause',
  Order: 'stop-first',
  PublishMode: 'ingress',
  Protocol: 'tcp',
}
/** Docker treats these values as case-insensitive. For example, it accepts `TCP` and returns `tcp`. */
const caseInsensitiveKeys = new Set(['Protocol', 'PublishMode', 'Propagation'])
/** Docker accepts a mount's consistency option but does not store it. */
const discardedKey = 'Consistency'

/**
 * The order of these lists has no meaning, so they are sorted before a comparison. The Docker CLI sorts some
 * of them when it creates a spec, but other tools do not.
 */
const unorderedLists: ReadonlyArray<readonly string[]> = [
  ['TaskTemplate', 'Networks'],
  ['TaskTemplate', 'ContainerSpec', 'Env'],
  ['TaskTemplate', 'ContainerSpec', 'Mounts'],
  ['TaskTemplate', 'ContainerSpec', 'Secrets'],
  ['TaskTemplate', 'ContainerSpec', 'Configs'],
  ['TaskTemplate', 'Placement', 'Constraints'],
  ['EndpointSpec', 'Ports'],
]
/**
 * Environment variables are sorted by name only. If a name is repeated, the last value wins, so duplicates
 * must keep their order.
 */
const sortKeyOf = (path: readonly string[], item: unknown): string =>
  path.at(-1) === 'Env' ? (textOf(item).split('=')[0] ?? '') : stableStringify(item)

/** @param networks used to replace network IDs in the spec with names */
export function canonicalizeSpec(stored: ServiceSpec, networks: NetworkNames): ServiceSpec {
  // Neither a job's hold nor a repeated certificate request is a change of the service.
  const spec = withoutHold(stored)
  const { [retryLabelKey(spec.Name ?? '')]: _, ...Labels } = spec.Labels ?? {}
  let result: ServiceSpec = recordOf(prune('', { ...spec, Labels }, false))
  const mode = spec.Mode ?? {}
  if (mode.Replicated || Object.values(mode).every((each) => each === null || each === undefined))
    result = { ...result, Mode: { Replicated: { Replicas: mode.Replicated?.Replicas ?? 1 } } }
  if (mode.ReplicatedJob) {
    const MaxConcurrent = mode.ReplicatedJob.MaxConcurrent ?? 1
    const TotalCompletions = mode.ReplicatedJob.TotalCompletions ?? MaxConcurrent
    result = { ...result, Mode: { ReplicatedJob: { MaxConcurrent, TotalCompletions } } }
  }
  if (result.EndpointSpec?.Mode === 'vip') result = withPath(result, ['EndpointSpec', 'Mode'], undefined)
  if (result.EndpointSpec && Object.keys(result.EndpointSpec).length === 0)
    result = withPath(result, ['EndpointSpec'], undefined)
  // Keep the restart policy even if it has only default values, because adding or removing the policy makes
  // Docker restart the tasks.
  if (spec.TaskTemplate?.RestartPolicy) {
    const condition = result.TaskTemplate?.RestartPolicy?.Condition ?? 'any'
    result = withPath(result, ['TaskTemplate', 'RestartPolicy', 'Condition'], condition)
  }
  const uses = (result.TaskTemplate?.Networks ?? []).map((use) => {
    const target = use.Target ?? ''
    return { ...use, Target: networks.get(target) ?? target }
  })
  if (uses.length > 0) result = withPath(result, ['TaskTemplate', 'Networks'], uses)
  for (const [list, id] of [
    ['Secrets', 'SecretID'],
    ['Configs', 'ConfigID'],
  ] as const) {
    const path = ['TaskTemplate', 'ContainerSpec', list]
    const used = listOf(getPath(result, ...path))
    if (used.length > 0)
      result = withPath(
        result,
        path,
        used.map((use) => withPath(recordOf(use), [id], undefined)),
      )
  }
  for (const path of unorderedLists) {
    const items = listOf(getPath(result, ...path))
    if (items.length < 2) continue
    const keyed = items.map((item) => [sortKeyOf(path, item), item] as const)
    result = withPath(
      result,
      path,
      keyed.toSorted(([one], [other]) => (one < other ? -1 : Number(one > other))).map(([, item]) => item),
    )
  }
  return result
}

function prune(key: string, value: unknown, isUserDefined: boolean): unknown {
  if (value === null || value === undefined) return undefined
  if (Array.isArray(value)) {
    const items = value.map((each: unknown) => prune('', each, isUserDefined) ?? (isRecord(each) ? {} : each))
    return items.length === 0 ? undefined : items
  }
  if (isRecord(value)) {
    const hasUserValues = userDefinedMaps.has(key)
    const entries = Object.entries(value).flatMap(([name, each]) => {
      const normalized = prune(name, each, hasUserValues)
      return normalized === undefined ? [] : [[name, normalized] as const]
    })
    return entries.length === 0 && !keepIfEmpty.has(key) ? undefined : Object.fromEntries(entries)
  }
  if (isUserDefined || keepIfZero.has(key)) return value
  const normalized = caseInsensitiveKeys.has(key) && typeof value === 'string' ? value.toLowerCase() : value
  if (
    normalized === '' ||
    normalized === 0 ||
    normalized === false ||
    normalized === defaults[key] ||
    key === discardedKey
  )
    return undefined
  return normalized
}

/**
 * Returns true if the change would replace running tasks. Like SwarmKit's IsTaskDirty, this compares the task
 * template and the ports. Placement is not compared, because Swarm keeps a task running as long as its node
 * is still eligible.
 */
export function restartsTasks(before: ServiceSpec, after: ServiceSpec): boolean {
  const fingerprint = ({ TaskTemplate, EndpointSpec }: ServiceSpec): string => {
    const { Placement: _, ...template } = TaskTemplate ?? {}
    return stableStringify([template, EndpointSpec ?? {}])
  }
  return fingerprint(before) !== fingerprint(after)
}
