// Predicts where a task can be placed, using the filters of SwarmKit's scheduler: state, resources, plugins,
// constraints, platform, host ports and replicas per node. It uses only data that a manager reports.
import {
  constraintLabel,
  compileConstraint,
  constraintValue,
  meetsConstraints,
  architectureAliases,
} from './constraintMatch.ts'
import { isImageConstraint } from './imageConstraint.ts'
import type { SwarmNode } from '../model/swarm/node.ts'
import type { PublishedPort, Service } from '../model/swarm/service.ts'
import type { Task } from '../model/swarm/task.ts'
import { formatPreciseBytes } from '../text/units.ts'

/** The resources reserved by the tasks on one node. */
export interface Load {
  nanoCpus: number
  memoryBytes: number
  /** Reserved generic resources, such as GPUs, keyed by kind. */
  readonly generic: Map<string, number>
  /** Ports that tasks publish in host mode, such as `80/tcp`. */
  readonly hostPorts: Set<string>
  /** Task counts by service ID. */
  readonly tasks: Map<string, number>
  /** The total number of tasks. */
  count: number
}

/** Why a node cannot take a task. */
export type Obstacle =
  | 'down'
  | 'inactive'
  | 'constraints'
  | 'platform'
  | 'plugin'
  | 'hostPort'
  | 'full'
  | 'resources'

export interface PlacementFailure {
  readonly node: SwarmNode
  readonly obstacle: Obstacle
  /** A clause such as `node1 has 512 MiB of memory free, web reserves 2 GiB`. */
  readonly why: string
}

/** The service fields that affect placement. */
export interface Placeable extends Pick<Service, 'id' | 'name' | 'constraints' | 'needs'> {
  readonly ports: readonly Published[]
}
type Published = Omit<PublishedPort, 'target' | 'protocol'> & { readonly protocol: string }

/** The ports published in host mode, such as `80/tcp`. */
export const hostPortsOf = ({ ports }: Pick<Placeable, 'ports'>): string[] =>
  ports
    .filter(({ mode, published }) => mode === 'host' && published !== null)
    .map(({ published, protocol }) => `${published}/${protocol}`)

/** Sums the reservations per node, including the reservations of tasks that are still stopping. */
export function loadsOf(tasks: Iterable<Task>, services: ReadonlyMap<string, Placeable>): Map<string, Load> {
  const loads = new Map<string, Load>()
  for (const task of tasks) addTask(loads, task, services)
  return loads
}

export function addTask(
  loads: Map<string, Load>,
  { nodeId, serviceId, phase }: Task,
  services: ReadonlyMap<string, Placeable>,
): void {
  if (nodeId === null || (phase !== 'running' && phase !== 'starting' && phase !== 'stopping')) return
  const service = services.get(serviceId)
  if (service !== undefined) addToNode(loads, nodeId, service)
}

export function addToNode(loads: Map<string, Load>, nodeId: string, service: Placeable): void {
  const load = loads.get(nodeId) ?? emptyLoad()
  loads.set(nodeId, load)
  addToLoad(load, service)
}

export const emptyLoad = (): Load => ({
  nanoCpus: 0,
  memoryBytes: 0,
  generic: new Map(),
  hostPorts: new Set(),
  tasks: new Map(),
  count: 0,
})

export function addToLoad(load: Load, service: Placeable): void {
  adjustLoad(load, service, 1)
  for (const port of hostPortsOf(service)) load.hostPorts.add(port)
}

export function removeFromLoad(load: Load, service: Placeable): void {
  adjustLoad(load, service, -1)
  for (const port of hostPortsOf(service)) load.hostPorts.delete(port)
}

function adjustLoad(load: Load, { id, needs }: Placeable, sign: 1 | -1): void {
  load.nanoCpus += sign * needs.nanoCpus
  load.memoryBytes += sign * needs.memoryBytes
  for (const [kind, amount] of Object.entries(needs.generic))
    load.generic.set(kind, (load.generic.get(kind) ?? 0) + sign * amount)
  load.tasks.set(id, (load.tasks.get(id) ?? 0) + sign)
  load.count += sign
}

/** A condition that a node must meet before the scheduler assigns it a task. */
export interface PlacementRule {
  readonly obstacle: Obstacle
  /** For example, `disk = ssd` or `2 GiB free`. */
  readonly label: string
  /** The text of the placement constraint that this rule checks, if any. */
  readonly constraint?: string
  /**
   * Returns null if the node meets the rule. Otherwise, returns the node's actual value (such as `hdd`) and a
   * message.
   */
  readonly fails: (node: SwarmNode, load: Load) => { readonly has: string; readonly why: string } | null
}

/** Returns the rules that apply to a service, in display order. */
export function placementRules(service: Placeable): readonly PlacementRule[] {
  const { constraints, needs, name } = service
  return [
    {
      obstacle: 'down',
      label: 'Ready',
      fails: ({ state, hostname }) =>
        state === 'ready' ? null : { has: state, why: `${hostname} is ${state}` },
    },
    {
      obstacle: 'inactive',
      label: 'Active',
      fails: ({ availability, hostname }) => {
        if (availability === 'active') return null
        const has = availability === 'drain' ? 'drained' : 'paused'
        return { has, why: `${hostname} is ${has}` }
      },
    },
    ...constraints.map((constraint): PlacementRule => {
      const isMet = compileConstraint(constraint)
      if (isImageConstraint(constraint))
        return {
          obstacle: 'constraints',
          label: 'Built image',
          fails: (node) =>
            isMet(node) ? null : { has: 'missing', why: `${node.hostname} lacks the built image` },
        }
      return {
        obstacle: 'constraints',
        label: constraintLabel(constraint),
        constraint,
        fails: (node) =>
          isMet(node)
            ? null
            : {
                has: constraintValue(node, constraint) || 'not set',
                why: `${node.hostname} does not meet the constraint ${constraint}`,
              },
      }
    }),
    ...(needs.platforms.length === 0
      ? []
      : [
          {
            obstacle: 'platform',
            label: needs.platforms.join(', '),
            fails: (node: SwarmNode) => {
              const has = `${node.os}/${node.architecture}`
              const why = `${node.hostname}’s platform is ${has}, which the image does not support`
              return runsOn(node, needs.platforms) ? null : { has, why }
            },
          } as const,
        ]),
    ...needs.plugins.map((plugin): PlacementRule => ({
      obstacle: 'plugin',
      label: `Plugin ${plugin.name}`,
      fails: (node) => {
        const why = `${node.hostname} lacks the ${plugin.type.toLowerCase()} plugin ${plugin.name}`
        return hasPlugin(node, plugin) ? null : { has: 'missing', why }
      },
    })),
    ...hostPortsOf(service).map((port): PlacementRule => ({
      obstacle: 'hostPort',
      label: `Port ${port} free`,
      fails: ({ hostname }, { hostPorts }) =>
        hostPorts.has(port) ? { has: 'in use', why: `${hostname} already uses port ${port}` } : null,
    })),
    ...(needs.maxPerNode === 0
      ? []
      : [
          {
            obstacle: 'full',
            label: `Max ${needs.maxPerNode} per node`,
            fails: ({ hostname }: SwarmNode, { tasks }: Load) => {
              const count = tasks.get(service.id) ?? 0
              if (count < needs.maxPerNode) return null
              return {
                has: `has ${count}`,
                why: `${hostname} is at its maximum of ${count} ${count === 1 ? 'replica' : 'replicas'} of ${name}`,
              }
            },
          } as const,
        ]),
    ...resourceRules(service),
  ]
}

function resourceRules({ needs, name }: Placeable): readonly PlacementRule[] {
  /** A node that does not report its CPU or memory capacity is assumed to have enough. */
  const rule = (
    label: string,
    reserved: string,
    free: (node: SwarmNode, load: Load) => { readonly isEnough: boolean; readonly text: () => string },
  ): PlacementRule => ({
    obstacle: 'resources',
    label: `${label} free`,
    fails: (node, load) => {
      const { isEnough, text } = free(node, load)
      if (isEnough) return null
      const has = text()
      return { has, why: `${node.hostname} has ${has} free, but ${name} reserves ${reserved}` }
    },
  })
  const { nanoCpus, memoryBytes, generic } = needs
  return [
    ...(nanoCpus === 0
      ? []
      : [
          rule(formatCores(nanoCpus), formatCores(nanoCpus), (node, load) => ({
            isEnough: node.nanoCpus === 0 || nanoCpus <= node.nanoCpus - load.nanoCpus,
            text: () => formatCores(node.nanoCpus - load.nanoCpus),
          })),
        ]),
    ...(memoryBytes === 0
      ? []
      : [
          rule(formatPreciseBytes(memoryBytes), formatPreciseBytes(memoryBytes), (node, load) => ({
            isEnough: node.memoryBytes === 0 || memoryBytes <= node.memoryBytes - load.memoryBytes,
            text: () => `${formatPreciseBytes(Math.max(0, node.memoryBytes - load.memoryBytes))} of memory`,
          })),
        ]),
    ...Object.entries(generic).map(([kind, reserved]) =>
      rule(`${reserved} ${kind}`, String(reserved), (node, load) => {
        const left = Math.max(0, (node.generic[kind] ?? 0) - (load.generic.get(kind) ?? 0))
        return { isEnough: reserved <= left, text: () => `${left === 0 ? 'no' : left} ${kind}` }
      }),
    ),
  ]
}

interface Rules {
  readonly all: readonly PlacementRule[]
  /** The rules that depend on the node's current tasks. */
  readonly loadRules: readonly PlacementRule[]
}
const loadObstacles: ReadonlySet<Obstacle> = new Set<Obstacle>(['hostPort', 'full', 'resources'])

/** Rules are cached, because predicting placement checks each service against each node many times. */
const rulesCache = new WeakMap<Placeable, Rules>()
function rulesOf(service: Placeable): Rules {
  const found = rulesCache.get(service)
  if (found !== undefined) return found
  const all = placementRules(service)
  const rules = { all, loadRules: all.filter(({ obstacle }) => loadObstacles.has(obstacle)) }
  rulesCache.set(service, rules)
  return rules
}
const idle: Load = emptyLoad()

/** Explains why the node cannot take another task of the service, or returns null if it can. */
export function findPlacementFailure(
  node: SwarmNode,
  service: Placeable,
  load: Load = idle,
): PlacementFailure | null {
  for (const { obstacle, fails } of rulesOf(service).all) {
    const failure = fails(node, load)
    if (failure === null) continue
    if (obstacle !== 'constraints') return { node, obstacle, why: failure.why }
    const unmet = service.constraints.filter((each) => !meetsConstraints(node, [each]))
    return { node, obstacle, why: `${node.hostname} does not meet ${unmet.join(' and ')}` }
  }
  return null
}

/** Whether an otherwise eligible node has capacity for another task of the service. */
export const hasRoom = (node: SwarmNode, service: Placeable, load: Load = idle): boolean =>
  rulesOf(service).loadRules.every(({ fails }) => fails(node, load) === null)

/** Docker prefers the node with the fewest tasks of this service, and breaks ties by the total number of tasks. */
const weight = (load: Load | undefined, serviceId: string): number =>
  load === undefined ? 0 : (load.tasks.get(serviceId) ?? 0) * 1e6 + load.count
const TASK_WEIGHT = 1e6 + 1

/**
 * Assigns a service's tasks to nodes as the scheduler would, and returns how many were placed.
 * @param nodes the nodes with capacity for at least one task
 * @param assign adds a task to the node's load
 */
export function assignTasks(
  service: Placeable,
  count: number,
  nodes: readonly SwarmNode[],
  getLoad: (nodeId: string) => Load | undefined,
  assign: (nodeId: string) => void,
): number {
  const canTakeTask = (node: SwarmNode): boolean => hasRoom(node, service, getLoad(node.id))
  // Assigning tasks never frees capacity, so a node that becomes full can be dropped from the list for good.
  let candidates = nodes.map((node) => ({ node, weight: weight(getLoad(node.id), service.id) }))
  let placed = 0
  while (placed < count && candidates.length > 0) {
    const next = candidates.reduce((best, each) => (each.weight < best.weight ? each : best))
    assign(next.node.id)
    next.weight += TASK_WEIGHT
    placed += 1
    if (!canTakeTask(next.node)) candidates = candidates.filter((each) => each !== next)
  }
  return placed
}

/**
 * Returns each node's reason if a `start-first` update would hang, and null otherwise. The update hangs if,
 * on every eligible node, old tasks hold ports or resources that the new task needs.
 * @param service the new service settings, with the ID of the running service
 */
export function findStartFirstObstacles(
  service: Placeable,
  tasks: readonly Task[],
  services: ReadonlyMap<string, Placeable>,
  nodes: readonly SwarmNode[],
): PlacementFailure[] | null {
  const currentLoads = loadsOf(tasks, services)
  const loadsWithoutService = loadsOf(
    tasks.filter(({ serviceId }) => serviceId !== service.id),
    services,
  )
  const eligible = nodes.filter(
    (node) => findPlacementFailure(node, service, loadsWithoutService.get(node.id)) === null,
  )
  const failures = eligible.flatMap(
    (node) => findPlacementFailure(node, service, currentLoads.get(node.id)) ?? [],
  )
  return eligible.length > 0 && failures.length === eligible.length ? failures : null
}

function formatCores(nano: number): string {
  const count = Math.round(Math.max(0, nano) / 1e7) / 100
  return `${count} ${count === 1 ? 'core' : 'cores'}`
}

function runsOn(node: SwarmNode, platforms: readonly string[]): boolean {
  if (platforms.length === 0) return true
  const nodeArchitectures = architectureAliases(node.architecture)
  return platforms.some((platform) => {
    const [os = '', architecture = ''] = platform.split('/')
    return (
      (os === '' || node.os === '' || os === node.os) &&
      (architecture === '' ||
        architectureAliases(architecture).some((each) => nodeArchitectures.includes(each)))
    )
  })
}

/**
 * Whether the node has the plugin. Ignores the `:latest` tag, which nodes report but service specs often
 * omit. Older Docker versions do not report log plugins, so an empty plugin list counts as a match.
 */
function hasPlugin({ plugins }: SwarmNode, { type, name }: Service['needs']['plugins'][number]): boolean {
  const reported = type === 'Log' ? plugins.filter((each) => each.type === 'Log') : plugins
  return (
    reported.length === 0 ||
    reported.some((each) => each.type === type && withoutLatestTag(each.name) === withoutLatestTag(name))
  )
}
const withoutLatestTag = (name: string): string => name.replace(/:latest$/, '')
