// Where a task may be placed, by the filters of swarmkit's scheduler: state, resources, plugins, constraints, platform,
// host ports, replicas a node. Pure, over what a manager tells.
import {
  constraintLabel,
  constraintTest,
  constraintValue,
  meetsConstraints,
  spellingsOf,
} from './constraintMatch.ts'
import type { SwarmNode } from '../model/node.ts'
import type { PublishedPort, Service } from '../model/service.ts'
import type { Task } from '../model/task.ts'
import { preciseBytes } from '../text/units.ts'

/** What the tasks on one node hold. */
export interface Load {
  nanoCpus: number
  memoryBytes: number
  /** Generic resources by kind. */
  readonly generic: Map<string, number>
  /** As in `80/tcp`. */
  readonly hostPorts: Set<string>
  /** Tasks by service. */
  readonly tasks: Map<string, number>
  /** All of them. */
  count: number
}

/** Why a node cannot take a task. */
export type Obstacle =
  'down' | 'inactive' | 'constraints' | 'platform' | 'plugin' | 'hostPort' | 'full' | 'resources'

export interface Refused {
  readonly node: SwarmNode
  readonly obstacle: Obstacle
  /** One clause about that node, as in `node1 has 512 MiB of memory free, web reserves 2 GiB`. */
  readonly why: string
}

/** What of a service decides where its tasks may run. */
export interface Placeable extends Pick<Service, 'id' | 'name' | 'constraints' | 'needs'> {
  readonly ports: readonly Published[]
}
type Published = Omit<PublishedPort, 'target' | 'protocol'> & { readonly protocol: string }

/** Ports of a service that it takes on the very node, as in `80/tcp`. */
export const hostPortsOf = ({ ports }: Pick<Placeable, 'ports'>): string[] =>
  ports
    .filter(({ mode, published }) => mode === 'host' && published !== null)
    .map(({ published, protocol }) => `${published}/${protocol}`)

/** What all live tasks hold, by node. Those still stopping hold their part too. */
export function loadsOf(tasks: Iterable<Task>, services: ReadonlyMap<string, Placeable>): Map<string, Load> {
  const loads = new Map<string, Load>()
  for (const task of tasks) addTask(loads, task, services)
  return loads
}

/** Puts a task onto the load of its node. */
export function addTask(
  loads: Map<string, Load>,
  { nodeId, serviceId, phase }: Task,
  services: ReadonlyMap<string, Placeable>,
): void {
  if (nodeId === null || (phase !== 'running' && phase !== 'starting' && phase !== 'stopping')) return
  const service = services.get(serviceId)
  if (service === undefined) return
  const load = loads.get(nodeId) ?? emptyLoad()
  loads.set(nodeId, load)
  add(load, service)
}

export const emptyLoad = (): Load => ({
  nanoCpus: 0,
  memoryBytes: 0,
  generic: new Map(),
  hostPorts: new Set(),
  tasks: new Map(),
  count: 0,
})

/** Puts one more task of a service onto a node's load. */
export function add(load: Load, service: Placeable): void {
  hold(load, service, 1)
  for (const port of hostPortsOf(service)) load.hostPorts.add(port)
}

/** Takes back what `add` put there. */
export function release(load: Load, service: Placeable): void {
  hold(load, service, -1)
  for (const port of hostPortsOf(service)) load.hostPorts.delete(port)
}

function hold(load: Load, { id, needs }: Placeable, sign: 1 | -1): void {
  load.nanoCpus += sign * needs.nanoCpus
  load.memoryBytes += sign * needs.memoryBytes
  for (const [kind, amount] of Object.entries(needs.generic))
    load.generic.set(kind, (load.generic.get(kind) ?? 0) + sign * amount)
  load.tasks.set(id, (load.tasks.get(id) ?? 0) + sign)
  load.count += sign
}

/** One thing that the scheduler asks of a node before it gives it a task of the service. */
export interface PlacementRule {
  readonly obstacle: Obstacle
  /** As in `disk = ssd` or `2 GiB free`. */
  readonly label: string
  /** The constraint that it stands for, as the service has it. */
  readonly constraint?: string
  /** What the node has instead, as in `hdd`, and the same as a clause; null where it passes. */
  readonly fails: (node: SwarmNode, load: Load) => { readonly has: string; readonly why: string } | null
}

/** All rules that apply to a service, in the order in which they are told. */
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
      const isMet = constraintTest(constraint)
      return {
        obstacle: 'constraints',
        label: constraintLabel(constraint),
        constraint,
        fails: (node) =>
          isMet(node)
            ? null
            : {
                has: constraintValue(node, constraint) || 'not set',
                why: `${node.hostname} does not meet ${constraint}`,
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
              const why = `${node.hostname} is ${has}, for which the image is not made`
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
        hostPorts.has(port) ? { has: 'in use', why: `${hostname} has port ${port} taken` } : null,
    })),
    ...(needs.maxPerNode === 0
      ? []
      : [
          {
            obstacle: 'full',
            label: `Max ${needs.maxPerNode} per node`,
            fails: ({ hostname }: SwarmNode, { tasks }: Load) => {
              const there = tasks.get(service.id) ?? 0
              if (there < needs.maxPerNode) return null
              return {
                has: `has ${there}`,
                why: `${hostname} is at its maximum of ${there} ${there === 1 ? 'replica' : 'replicas'} of ${name}`,
              }
            },
          } as const,
        ]),
    ...resourceRules(service),
  ]
}

function resourceRules({ needs, name }: Placeable): readonly PlacementRule[] {
  /** @param free null where the node does not say how much it has */
  const rule = (
    label: string,
    wanted: string,
    free: (node: SwarmNode, load: Load) => { readonly isEnough: boolean; readonly text: () => string },
  ): PlacementRule => ({
    obstacle: 'resources',
    label: `${label} free`,
    fails: (node, load) => {
      const { isEnough, text } = free(node, load)
      if (isEnough) return null
      const has = text()
      return { has, why: `${node.hostname} has ${has} free, ${name} reserves ${wanted}` }
    },
  })
  const { nanoCpus, memoryBytes, generic } = needs
  return [
    ...(nanoCpus === 0
      ? []
      : [
          rule(cores(nanoCpus), cores(nanoCpus), (node, load) => ({
            isEnough: node.nanoCpus === 0 || nanoCpus <= node.nanoCpus - load.nanoCpus,
            text: () => cores(node.nanoCpus - load.nanoCpus),
          })),
        ]),
    ...(memoryBytes === 0
      ? []
      : [
          rule(preciseBytes(memoryBytes), preciseBytes(memoryBytes), (node, load) => ({
            isEnough: node.memoryBytes === 0 || memoryBytes <= node.memoryBytes - load.memoryBytes,
            text: () => `${preciseBytes(Math.max(0, node.memoryBytes - load.memoryBytes))} of memory`,
          })),
        ]),
    ...Object.entries(generic).map(([kind, wanted]) =>
      rule(`${wanted} ${kind}`, String(wanted), (node, load) => {
        const left = Math.max(0, (node.generic[kind] ?? 0) - (load.generic.get(kind) ?? 0))
        return { isEnough: wanted <= left, text: () => `${left === 0 ? 'no' : left} ${kind}` }
      }),
    ),
  ]
}

interface Rules {
  readonly all: readonly PlacementRule[]
  /** Those that depend on what runs on the node. */
  readonly ofLoad: readonly PlacementRule[]
}
const loadObstacles: ReadonlySet<Obstacle> = new Set<Obstacle>(['hostPort', 'full', 'resources'])

/** A forecast holds each service against each node many times. */
const known = new WeakMap<Placeable, Rules>()
function rulesOf(service: Placeable): Rules {
  const found = known.get(service)
  if (found !== undefined) return found
  const all = placementRules(service)
  const rules = { all, ofLoad: all.filter(({ obstacle }) => loadObstacles.has(obstacle)) }
  known.set(service, rules)
  return rules
}
const idle: Load = emptyLoad()

/** Why this node cannot take one more task of the service; null where it can. */
export function refusalOf(node: SwarmNode, service: Placeable, load: Load = idle): Refused | null {
  for (const { obstacle, fails } of rulesOf(service).all) {
    const failure = fails(node, load)
    if (failure === null) continue
    if (obstacle !== 'constraints') return { node, obstacle, why: failure.why }
    const unmet = service.constraints.filter((each) => !meetsConstraints(node, [each]))
    return { node, obstacle, why: `${node.hostname} does not meet ${unmet.join(' and ')}` }
  }
  return null
}

/** Whether a node that suits the service has room for one more task of it. */
export const hasRoom = (node: SwarmNode, service: Placeable, load: Load = idle): boolean =>
  rulesOf(service).ofLoad.every(({ fails }) => fails(node, load) === null)

/** The scheduler spreads by the tasks of that service first, then by all. */
const weight = (load: Load | undefined, serviceId: string): number =>
  load === undefined ? 0 : (load.tasks.get(serviceId) ?? 0) * 1e6 + load.count
const oneMore = 1e6 + 1

/**
 * Gives out tasks of a service as the scheduler would. Answers how many find a place.
 * @param nodes those with room for one @param on what a node holds now @param take puts one more there
 */
export function giveOut(
  service: Placeable,
  count: number,
  nodes: readonly SwarmNode[],
  on: (nodeId: string) => Load | undefined,
  take: (nodeId: string) => void,
): number {
  const isOpen = (node: SwarmNode): boolean => hasRoom(node, service, on(node.id))
  // Nobody gains room meanwhile, so only these can take one.
  let open = nodes.map((node) => ({ node, weight: weight(on(node.id), service.id) }))
  let placed = 0
  while (placed < count && open.length > 0) {
    const next = open.reduce((best, each) => (each.weight < best.weight ? each : best))
    take(next.node.id)
    next.weight += oneMore
    placed += 1
    if (!isOpen(next.node)) open = open.filter((each) => each !== next)
  }
  return placed
}

/**
 * What keeps a new task from starting while the old ones still run, as `order: start-first` wants it: one reason for each node
 * that would do if they were gone. Null where there is room, or where no node would do anyway.
 * @param service as it will be, under the id of the one that runs
 */
export function obstaclesBeside(
  service: Placeable,
  tasks: readonly Task[],
  services: ReadonlyMap<string, Placeable>,
  nodes: readonly SwarmNode[],
): Refused[] | null {
  const now = loadsOf(tasks, services)
  const later = loadsOf(
    tasks.filter(({ serviceId }) => serviceId !== service.id),
    services,
  )
  const fit = nodes.filter((node) => refusalOf(node, service, later.get(node.id)) === null)
  const refused = fit.flatMap((node) => refusalOf(node, service, now.get(node.id)) ?? [])
  return fit.length > 0 && refused.length === fit.length ? refused : null
}

function cores(nano: number): string {
  const count = Math.round(Math.max(0, nano) / 1e7) / 100
  return `${count} ${count === 1 ? 'core' : 'cores'}`
}

function runsOn(node: SwarmNode, platforms: readonly string[]): boolean {
  if (platforms.length === 0) return true
  const own = spellingsOf(node.architecture)
  return platforms.some((platform) => {
    const [os = '', architecture = ''] = platform.split('/')
    return (
      (os === '' || node.os === '' || os === node.os) &&
      (architecture === '' || spellingsOf(architecture).some((each) => own.includes(each)))
    )
  })
}

/** Plugins are told with their tag, drivers are often written without. Older engines tell none for logs. */
function hasPlugin({ plugins }: SwarmNode, { type, name }: Service['needs']['plugins'][number]): boolean {
  const told = type === 'Log' ? plugins.filter((each) => each.type === 'Log') : plugins
  return told.length === 0 || told.some((each) => each.type === type && bare(each.name) === bare(name))
}
const bare = (name: string): string => name.replace(/:latest$/, '')
