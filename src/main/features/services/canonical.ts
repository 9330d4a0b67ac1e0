// Normalizes a service spec so that the spec that was sent and the spec that Docker returns compare equal.
// Empty values and Docker's defaults are removed.
import type { Json } from '../../core/compose/stackRequests.ts'
import { at, isRecord, listOf, recordOf, stable, textOf, withAt } from '../../../shared/util/json.ts'

/** Network names by ID. */
export type NetworkNames = ReadonlyMap<string, string>

/** In these maps, an empty value is still a value. */
const ownKeys = new Set(['Labels', 'Options', 'DriverOpts', 'Sysctls'])
/** For these keys, an empty object differs from a missing one. */
const telling = new Set([
  'Global',
  'ReplicatedJob',
  'GlobalJob',
  'UpdateConfig',
  'RollbackConfig',
  'TmpfsOptions',
])
/** These are pointers in the Engine API, so zero differs from unset. */
const exact = new Set([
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
/** Docker accepts these values in any case, such as `TCP`, and returns them in lowercase. */
const anyCase = new Set(['Protocol', 'PublishMode', 'Propagation'])
/** Docker accepts a mount's consistency option but does not store it. */
const forgotten = 'Consistency'

/** Order has no meaning in these lists. The Docker CLI sorts some of them, and other tools do not. */
const unordered: ReadonlyArray<readonly string[]> = [
  ['TaskTemplate', 'Networks'],
  ['TaskTemplate', 'ContainerSpec', 'Env'],
  ['TaskTemplate', 'ContainerSpec', 'Mounts'],
  ['TaskTemplate', 'ContainerSpec', 'Secrets'],
  ['TaskTemplate', 'ContainerSpec', 'Configs'],
  ['TaskTemplate', 'Placement', 'Constraints'],
  ['EndpointSpec', 'Ports'],
]
/** Variables sort by name only. The last duplicate wins, so duplicates must keep their order. */
const orderOf = (path: readonly string[], item: unknown): string =>
  path.at(-1) === 'Env' ? (textOf(item).split('=')[0] ?? '') : stable(item)

/** @param networks used to replace network IDs in the spec with names */
export function canonical(spec: Json, networks: NetworkNames): Json {
  let told = recordOf(pruned('', spec, false))
  const replicated = recordOf(spec['Mode'])['Replicated']
  const mode = recordOf(spec['Mode'])
  if (isRecord(replicated) || Object.values(mode).every((each) => each === null || each === undefined)) {
    told = withAt(told, ['Mode'], { Replicated: { Replicas: at(replicated, 'Replicas') ?? 1 } })
  }
  const job = mode['ReplicatedJob']
  if (isRecord(job)) {
    const atOnce = job['MaxConcurrent'] ?? 1
    const counts = { MaxConcurrent: atOnce, TotalCompletions: job['TotalCompletions'] ?? atOnce }
    told = withAt(told, ['Mode'], { ReplicatedJob: counts })
  }
  if (at(told, 'EndpointSpec', 'Mode') === 'vip') told = withAt(told, ['EndpointSpec', 'Mode'], undefined)
  if (isRecord(told['EndpointSpec']) && Object.keys(told['EndpointSpec']).length === 0) {
    told = withAt(told, ['EndpointSpec'], undefined)
  }
  // Docker treats a missing restart policy and an explicit default as different, and restarts tasks for it.
  if (isRecord(at(spec, 'TaskTemplate', 'RestartPolicy'))) {
    const condition = ['TaskTemplate', 'RestartPolicy', 'Condition']
    told = withAt(told, condition, at(told, ...condition) ?? 'any')
  }
  const uses = listOf(at(told, 'TaskTemplate', 'Networks')).map((use) => {
    const target = textOf(at(use, 'Target'))
    return { ...recordOf(use), Target: networks.get(target) ?? target }
  })
  if (uses.length > 0) told = withAt(told, ['TaskTemplate', 'Networks'], uses)
  for (const [list, id] of [
    ['Secrets', 'SecretID'],
    ['Configs', 'ConfigID'],
  ] as const) {
    const path = ['TaskTemplate', 'ContainerSpec', list]
    const used = listOf(at(told, ...path))
    if (used.length > 0)
      told = withAt(
        told,
        path,
        used.map((use) => withAt(recordOf(use), [id], undefined)),
      )
  }
  for (const path of unordered) {
    const items = listOf(at(told, ...path))
    if (items.length < 2) continue
    const keyed = items.map((item) => [orderOf(path, item), item] as const)
    told = withAt(
      told,
      path,
      keyed.toSorted(([one], [other]) => (one < other ? -1 : Number(one > other))).map(([, item]) => item),
    )
  }
  return told
}

function pruned(key: string, value: unknown, own: boolean): unknown {
  if (value === null || value === undefined) return undefined
  if (Array.isArray(value)) {
    const items = value.map((each: unknown) => pruned('', each, own) ?? (isRecord(each) ? {} : each))
    return items.length === 0 ? undefined : items
  }
  if (isRecord(value)) {
    const inner = ownKeys.has(key)
    const entries = Object.entries(value).flatMap(([name, each]) => {
      const kept = pruned(name, each, inner)
      return kept === undefined ? [] : [[name, kept] as const]
    })
    return entries.length === 0 && !telling.has(key) ? undefined : Object.fromEntries(entries)
  }
  if (own || exact.has(key)) return value
  const kept = anyCase.has(key) && typeof value === 'string' ? value.toLowerCase() : value
  if (kept === '' || kept === 0 || kept === false || kept === defaults[key] || key === forgotten)
    return undefined
  return kept
}

/**
 * Whether running tasks would be replaced. Mirrors SwarmKit's IsTaskDirty, which compares the task template
 * and ports, and ignores placement as long as the node is still eligible.
 */
export function restartsTasks(before: Json, after: Json): boolean {
  const made = (spec: Json): string =>
    stable([withAt(recordOf(spec['TaskTemplate']), ['Placement'], undefined), recordOf(spec['EndpointSpec'])])
  return made(before) !== made(after)
}
