// Chooses the storage nodes for a stack's plan and for the service form.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { essentialLocalData } from '#shared/model/swarm/service.ts'
import type { PlanFinding, StorageChoices, StorageNode } from '#shared/model/swarm/stack.ts'
import { isHostPath } from '#shared/storage/hostPaths.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { isPinned } from '#shared/swarm/dataPin.ts'
import { hasRoom, hostPortsOf, loadsOf } from '#shared/swarm/placement.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { formatList } from '#core/actions/previewText.ts'
import { constraintFor, replicaCount, summarizeSpec, toPlaceable } from '../../services/index.ts'
import type { NodeInspection, NodeQuery } from '../model/inspectNodes.ts'
import { findLocalMounts } from '../model/dataMounts.ts'
import { rankNodes, type NodeFacts, type RankedNode } from './rankNodes.ts'
import {
  listStorageConstraints,
  findStorageGroups,
  type PlannedService,
  type StorageGroup,
  type StorageState,
} from '../model/storageGroups.ts'

export interface StorageDeps {
  readonly state: StorageState
  readonly readFreeDisk: () => Promise<NodeFacts['freeDisk']>
  /** A stack whose other services the deploy removes, which frees their ports and resources. */
  readonly prunedStack?: string | undefined
  /** Nobody reviews a script's choice, so it pins only new services, and only if it knows where their data is. */
  readonly isScript?: boolean | undefined
  readonly inspect: (query: NodeQuery) => Promise<NodeInspection>
  readonly lookUpImages: (images: readonly string[]) => Promise<NodeFacts['images']>
}

export interface StoragePlan {
  readonly storage: StorageNode[]
  /** The constraint to add, by service name. */
  readonly pins: Map<string, string>
  readonly findings: PlanFinding[]
}

export async function chooseStorageNodes(
  planned: readonly PlannedService[],
  choices: StorageChoices,
  deps: StorageDeps,
): Promise<StoragePlan> {
  const { state } = deps
  const result: StoragePlan = { storage: [], pins: new Map(), findings: [] }
  const findGroups = (found?: NodeInspection): StorageGroup[] => {
    const groups = findStorageGroups(planned, state, found)
    return deps.isScript ? groups.flatMap(toScriptGroup) : groups
  }
  const open = findGroups().flatMap(({ services }) => services)
  if (open.length === 0) return result
  const [facts, freeDisk] = await Promise.all([readFacts(open, deps), deps.readFreeDisk()])
  const others = [...state.services].filter(([, { name, stack }]) =>
    planned.some((each) => each.name === name)
      ? !open.some((each) => each.name === name)
      : stack !== deps.prunedStack,
  )
  const loads = loadsOf(state.tasks.values(), new Map(others))
  for (const group of findGroups(facts.found)) {
    const names = group.services.map(({ name }) => name)
    const ranked = rankNodes(group, { ...facts, freeDisk, loads })
    const options = ranked.filter((each) => each.isSuitable && (each.hasData || isAvailable(each.node)))
    if (options.length === 0) {
      // For a single service, the preflight reports that no node fits.
      if (names.length > 1)
        result.findings.push(
          storageWarning(
            names[0],
            `${formatList(names)} share data, but no node can run them all.`,
            'Change their constraints, or put the data on a network share.',
          ),
        )
      continue
    }
    const choice = Object.entries(choices).find(([name]) => names.includes(name))?.[1]
    const isOpen = choice === null || (deps.isScript && !isCertain(group, options))
    const chosen = isOpen ? undefined : (options.find(({ node }) => node.id === choice) ?? options[0])
    result.storage.push({
      services: names,
      node: chosen?.node.id ?? null,
      description: describeChoice(group, chosen, ranked),
      ...(chosen && group.keptOn.includes(chosen.node.id) && { isKept: true }),
      nodes: options.map(({ node: { id, hostname } }) => ({ id, hostname, free: freeDisk.get(id) ?? null })),
    })
    if (chosen === undefined) continue
    loads.set(chosen.node.id, chosen.load)
    for (const service of group.services) result.pins.set(service.name, toPin(service, chosen.node, state))
    result.findings.push(...checkDataOnOtherNodes(group, chosen, ranked), ...checkCapacity(group, chosen))
  }
  return result
}

function toScriptGroup(group: StorageGroup): StorageGroup | [] {
  const services = group.services.filter(({ before }) => before === undefined)
  const needsPin = services.some(
    ({ spec }) => replicaCount(spec) === 1 && essentialLocalData(summarizeSpec(spec)).length > 0,
  )
  return needsPin ? { ...group, services } : []
}

/** A script creates no host folder, so its user may still create one on any node. */
const isCertain = ({ data }: StorageGroup, [best, ...others]: readonly RankedNode[]): boolean =>
  best !== undefined &&
  (best.hasData || ![best, ...others].some(({ isUnchecked }) => isUnchecked)) &&
  !data.some(({ location }, index) => isHostPath(location) && best.copies[index] === 'missing')

const isAvailable = ({ state, availability }: SwarmNode): boolean =>
  state === 'ready' && availability === 'active'

async function readFacts(services: readonly PlannedService[], { state, inspect, lookUpImages }: StorageDeps) {
  const locations = services
    .flatMap(({ spec, before = {} }) => [...findLocalMounts(spec), ...findLocalMounts(before)])
    .map(({ location }) => location)
  const names = state.nodes.size > 1 ? [...new Set(services.map(({ spec }) => imageOf(spec)))] : []
  const [images, found] = await Promise.all([
    lookUpImages(names),
    inspect({
      volumes: new Set(locations.filter((each) => !isHostPath(each))),
      paths: [...new Set(locations.filter(isHostPath))],
      ports: new Set(services.flatMap(({ name, spec }) => hostPortsOf(toPlaceable(name, spec)))),
      images: names,
    }),
  ])
  // A server that has rejoined leaves its old entry behind.
  const all = [...state.nodes.values()]
  const ready = new Set(all.flatMap((node) => (node.state === 'ready' ? node.hostname : [])))
  return { images, found, nodes: all.filter((node) => node.state === 'ready' || !ready.has(node.hostname)) }
}

/** A running service's pin keeps its spelling, so that the plan shows no change. */
const toPin = ({ before }: PlannedService, node: SwarmNode, { nodes }: StorageState): string =>
  listStorageConstraints(before).find((each) => isPinned([each], nodes) && meetsConstraints(node, [each])) ??
  constraintFor(node, nodes)

const listNodes = (nodes: readonly RankedNode[]): string => formatList(nodes.map(({ node }) => node.hostname))
const listData = ({ data }: StorageGroup): string =>
  formatList([...new Set(data.map(({ source }) => source))])

function describeChoice(group: StorageGroup, chosen: RankedNode | undefined, all: readonly RankedNode[]) {
  const data = listData(group)
  if (chosen === undefined) return `After a crash or reboot, a task may start on a node without ${data}.`
  const { id } = chosen.node
  if (group.keptOn.includes(id)) return 'Stays on its current node.'
  if (group.usedOn.includes(id)) return 'Another service uses the same data on this node.'
  if (group.lastOn.includes(id) && chosen.isUnchecked)
    return 'The last deploy used this node, but it could not be checked.'
  const unchecked = all.filter((each) => each.isUnchecked && each !== chosen)
  const text = chosen.hasData ? 'This node already has the data.' : `Stores ${data}.`
  return unchecked.length === 0 ? text : `${text} Could not check ${listNodes(unchecked)} for existing data.`
}

export const storageWarning = (service: string | undefined, message: string, hint: string): PlanFinding => ({
  severity: 'warning',
  code: 'plan.storageNode',
  message,
  hint,
  item: service ?? null,
  place: null,
})

function checkDataOnOtherNodes(
  group: StorageGroup,
  chosen: RankedNode,
  all: readonly RankedNode[],
): PlanFinding[] {
  const { id, hostname } = chosen.node
  // The preflight checks a running service that leaves its node, and a new one that starts without its volume.
  const isNew = group.services.every(({ before }) => before === undefined)
  const hasOnlyVolumes = !group.data.some(({ location }) => isHostPath(location))
  if (group.keptOn.length > 0 || (isNew && hasOnlyVolumes && !chosen.hasData)) return []
  // If another service uses the data on this node, a second copy that nobody uses is only a leftover.
  const isLeftover = ({ node, copies }: RankedNode): boolean =>
    group.usedOn.includes(id) &&
    !group.usedOn.includes(node.id) &&
    copies.every((copy, index) => copy !== 'data' || chosen.copies[index] === 'data')
  const others = all.filter((each) => each !== chosen && each.hasData && !isLeftover(each))
  if (others.length === 0) return []
  const names = group.services.map(({ name }) => name)
  return [
    storageWarning(
      names[0],
      chosen.hasData
        ? `${listNodes([chosen, ...others])} each have data in ${listData(group)}. Only the data on ${hostname} will be used.`
        : `${formatList(names)} will start on ${hostname} without the existing data on ${listNodes(others)}.`,
      others.some(({ isSuitable }) => isSuitable)
        ? 'Choose the node with the current data as the storage node.'
        : `${others[0]?.obstacle ?? `${listNodes(others)} cannot run the service`}.`,
    ),
  ]
}

/** The preflight ignores the load of a new service's node. */
function checkCapacity({ services }: StorageGroup, { node, obstacle, load }: RankedNode): PlanFinding[] {
  if (!isAvailable(node)) return []
  if (obstacle !== undefined) {
    const message = `The storage node cannot run ${formatList(services.map(({ name }) => name))}: ${obstacle}.`
    const hint = 'Free the port or resources, or choose another storage node.'
    return [{ ...storageWarning(services[0]?.name, message, hint), code: 'plan.noNodeFits' }]
  }
  return services
    .filter(({ spec, before }) => before === undefined && summarizeSpec(spec).update.order === 'start-first')
    .filter(({ name, spec }) => !hasRoom(node, toPlaceable(name, spec), load))
    .map(({ name }) => ({
      ...storageWarning(
        name,
        `Updates of ${name} will not finish: start-first needs a second task, and ${node.hostname} has no room for it.`,
        'Set the update order to stop-first.',
      ),
      edit: { kind: 'stopFirst' },
    }))
}
