// A service's spec in the one form in which what was sent and what the engine gives back are the same: without what means
// nothing, and without the engine's own defaults.
import type { Json } from '../../core/compose/stackRequests.ts'
import { at, isRecord, listOf, recordOf, stable, textOf, withAt } from '../../../shared/util/json.ts'

/** Networks' names by id. */
export type NetworkNames = ReadonlyMap<string, string>

/** Their values are the user's own: an empty one is one. */
const ownKeys = new Set(['Labels', 'Options', 'DriverOpts', 'Sysctls'])
/** Being there with nothing in it says something. */
const telling = new Set([
  'Global',
  'ReplicatedJob',
  'GlobalJob',
  'UpdateConfig',
  'RollbackConfig',
  'TmpfsOptions',
])
/** Nothing and zero are two things (pointers in the Engine API). */
const exact = new Set([
  'Init',
  'Replicas',
  'StopGracePeriod',
  'MaxConcurrent',
  'TotalCompletions',
  'Delay',
  'Window',
])
/** What the engine puts where nothing was said. */
const defaults: Readonly<Record<string, string>> = {
  Runtime: 'container',
  Isolation: 'default',
  FailureAction: 'pause',
  Order: 'stop-first',
  PublishMode: 'ingress',
  Protocol: 'tcp',
}
/** Words that the engine reads in any letters and gives back in small ones, as in `TCP`. */
const anyCase = new Set(['Protocol', 'PublishMode', 'Propagation'])
/** Taken by the engine and kept nowhere: of a mount, how closely host and container agree. */
const forgotten = 'Consistency'

/** Lists in which nothing hangs on the order; the docker CLI sorts some of them, other tools do not. */
const unordered: ReadonlyArray<readonly string[]> = [
  ['TaskTemplate', 'Networks'],
  ['TaskTemplate', 'ContainerSpec', 'Env'],
  ['TaskTemplate', 'ContainerSpec', 'Mounts'],
  ['TaskTemplate', 'ContainerSpec', 'Secrets'],
  ['TaskTemplate', 'ContainerSpec', 'Configs'],
  ['TaskTemplate', 'Placement', 'Constraints'],
  ['EndpointSpec', 'Ports'],
]
/** Of a variable that is set twice, the last one counts: those two keep their order. */
const orderOf = (path: readonly string[], item: unknown): string =>
  path.at(-1) === 'Env' ? (textOf(item).split('=')[0] ?? '') : stable(item)

/** @param networks of the swarm, for those that the spec names by id */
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
  // To the engine, no policy and one that says what it does anyway are two things: tasks start again for it.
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
 * Whether tasks that run are replaced: as swarmkit's orchestrator decides (IsTaskDirty), which compares what a task is made
 * of and its ports, and looks past placement as long as the node still fits.
 */
export function restartsTasks(before: Json, after: Json): boolean {
  const made = (spec: Json): string =>
    stable([withAt(recordOf(spec['TaskTemplate']), ['Placement'], undefined), recordOf(spec['EndpointSpec'])])
  return made(before) !== made(after)
}
