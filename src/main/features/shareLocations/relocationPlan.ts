// Finds the services and nodes that `volume.relocate` affects, and the new options of each volume.
import type { ActionOf } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import type { DataRisk } from '#shared/model/data/dataRisk.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { isStopped } from '#shared/model/swarm/stoppedService.ts'
import {
  locationOf,
  readUnfinishedMoves,
  splitLocation,
  withLocation,
} from '#shared/storage/shareLocation.ts'
import { passwordPlaceholder, volumeKind } from '#shared/storage/shareOptions.ts'
import { extractPasswords } from '#shared/storage/volumeOptions.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { ActionTools, StackFileRelocation } from '#core/actions/actionTools.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { formatList } from '#core/actions/previewText.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { rawService, type RawService } from '#core/state/read/rawService.ts'
import { collectFromServices } from '#core/state/read/rawServices.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { isScratch } from '#core/containers/scratchContainers.ts'
import { checkReachability } from '../nodes/index.ts'
import { toSpecChange } from '../services/index.ts'
import { isStoppable } from '../stacks/index.ts'
import {
  findMountOptions,
  inspectVolume,
  listVolumeContainers,
  volumeMounts,
  type VolumeRelocation,
} from '../storage/index.ts'
import { type ShareMove } from '#shared/model/data/networkShare.ts'
import { mayRunWhenStarted } from '#shared/swarm/constraintMatch.ts'

export type RelocateAction = ActionOf<'volume.relocate'>
type Options = Readonly<Record<string, string>>

export interface RelocationTools extends ActionTools {
  readonly moveBackupHistory: (relocation: VolumeRelocation) => void
}

export interface VolumeUser {
  readonly raw: RawService
  readonly service: Service
  /** The requested volumes that the service mounts. */
  readonly volumes: readonly string[]
  /** The moves of an earlier run that left the service stopped. */
  readonly unfinished: readonly ShareMove[]
}

export interface PlannedVolume {
  readonly name: string
  readonly location: string
  /** Includes the password. */
  readonly options: Options
  readonly labels: Options
  readonly hasMixedOptions: boolean
  /** The options of each other location that a node or a service has now. Empty for a remount. */
  readonly previous: ReadonlyMap<string, Options>
  /** The reachable nodes that have the volume or may need it. */
  readonly nodes: readonly SwarmNode[]
}

export interface RelocationPlan {
  readonly volumes: readonly PlannedVolume[]
  /** The services whose mounts change. */
  readonly users: readonly VolumeUser[]
  /** The services to stop and start. The other users belong to a stopped stack, and stay stopped. */
  readonly stops: readonly VolumeUser[]
  /** Docker runs a job again after any update, so jobs keep their specs and use the nodes' volumes. */
  readonly jobs: readonly VolumeUser[]
  readonly unreachable: readonly SwarmNode[]
  readonly risks: DataRisk[]
  readonly stacks: readonly string[]
  readonly fileChange: StackFileRelocation
  readonly state: ClusterState
}

interface NodeVolumes {
  readonly node: SwarmNode
  /** Null if the node has the volume, but a dead share keeps Docker from describing it. */
  readonly volumes: ReadonlyMap<string, Awaited<ReturnType<typeof inspectVolume>>>
}

export const MAX_PARALLEL_NODES = 8
const INSPECT_TIMEOUT_MS = 10_000

export const formatHostnames = (nodes: readonly SwarmNode[]): string =>
  formatList(
    nodes.map(({ hostname }) => hostname),
    10,
  )
export const formatUsers = (users: readonly VolumeUser[]): string =>
  formatList(users.map(({ service }) => service.name))

/** Runs the preflight, and throws if the volumes cannot be recreated. */
export async function planRelocation(
  action: RelocateAction,
  context: ActionContext,
): Promise<RelocationPlan> {
  const names = action.volumes.map(({ name }) => name)
  const state = await context.tools.clusterState(context.signal)
  const [all, reached] = await Promise.all([readUsers(names, context), readNodes(names, state, context)])
  const volumes = action.volumes.map((move) =>
    planVolume(
      move,
      all.filter((each) => each.volumes.includes(move.name)),
      reached,
    ),
  )
  const users = all.filter(({ service }) => isStopped(service) || isStoppable(service))
  const jobs = all.filter((each) => !users.includes(each))
  const runningJobs = jobs.filter(({ service }) => service.running > 0)
  if (runningJobs.length > 0)
    throw new AppError('volume.inUse', `A running job uses the volume: ${formatUsers(runningJobs)}.`, {
      hint: 'Wait for the job to finish, or remove it.',
    })
  const omitted = users.flatMap(({ unfinished }) => unfinished).find(({ name }) => !names.includes(name))
  if (omitted !== undefined)
    throw invalidError(`An unfinished change also affects ${omitted.name}.`, 'Include that volume too.')
  const stops = users.filter(({ service, unfinished }) => !isStopped(service) || unfinished.length > 0)
  assertNoDeadNeighbors(names, state)
  const services = users.map(({ raw }) => ({
    ...toSpecChange(raw),
    restarts: true,
    stopsFirst: true,
    replacedVolumes: names,
  }))
  await context.tools.preflight({ services, managesData: true, managesStack: true }, context)

  const unreachable = [...state.nodes.values()].filter((node) => !reached.some((each) => each.node === node))
  const moved = action.volumes.flatMap(({ name, location, mountOptions }) =>
    (location ?? mountOptions) === undefined ? [] : name,
  )
  return {
    volumes,
    users,
    stops,
    jobs,
    unreachable,
    risks: all.flatMap((user) => findSplitRisk(user, moved, unreachable)),
    stacks: [
      ...new Set(
        all.flatMap(({ raw, service }) =>
          moved.some((name) => findMountOptions([raw], name) !== null) ? (service.stack ?? []) : [],
        ),
      ),
    ],
    fileChange: {
      kind: 'volume',
      options: new Map(volumes.map(({ name, options }) => [name, options])),
      stackFile: action.stackFile,
    },
    state,
  }
}

/** A node has one connection to each NFS server, and keeps a dead one for as long as any volume uses it. */
export function assertNoDeadNeighbors(
  names: readonly string[],
  { shares = [] }: Pick<ClusterState, 'shares'>,
): void {
  const dead = shares.filter(({ problem, isStale }) => problem !== null && isStale !== true)
  for (const group of Map.groupBy(dead, ({ nodeId, server }) => `${nodeId} ${server}`).values()) {
    const mounted = group.flatMap(({ volumes }) => volumes)
    const others = mounted.filter((name) => !names.includes(name))
    if (others.length > 0 && others.length < mounted.length)
      throw invalidError(
        `${group[0]?.server} is not responding, and the same node also mounts ${formatList(others)} from it.`,
        'Change these volumes together. The problem on Overview includes all of them.',
      )
  }
}

const invalidError = (message: string, hint: string): AppError =>
  new AppError('input.invalid', message, { field: 'volumes', hint })

export const notShareError = (name: string, { hostname }: SwarmNode): AppError =>
  invalidError(
    `${name} on ${hostname} is not an NFS or CIFS volume, so recreating it could delete its files.`,
    `Migrate the volume instead, or remove it from ${hostname} if you do not need its files.`,
  )

const readUsers = (names: readonly string[], { engine, signal }: Omit<ActionContext, 'tools'>) =>
  collectFromServices(
    engine,
    (item): VolumeUser[] => {
      const mounted = volumeMounts(item).map(({ volume }) => volume)
      const volumes = names.filter((name) => mounted.includes(name))
      if (volumes.length === 0) return []
      const service = normalizeService(item)
      const unfinished = isStopped(service) ? readUnfinishedMoves(service.labels, mounted) : []
      return [{ raw: rawService.parse(item), service, volumes, unfinished }]
    },
    signal,
  )

async function readNodes(
  names: readonly string[],
  { nodes, shares = [] }: ClusterState,
  { tools, signal }: ActionContext,
): Promise<NodeVolumes[]> {
  const reached: NodeVolumes[] = []
  const ready = [...nodes.values()].filter(({ state }) => state === 'ready')
  await forEachConcurrent(ready, MAX_PARALLEL_NODES, async (node) => {
    if ((await checkReachability(tools, node.id, signal)).kind === 'failed') return
    const engine = await (await tools.nodeHost(node.id, signal)).engine(signal)
    const found = names.map(async (name) => {
      const containers = await listVolumeContainers(
        engine,
        name,
        withTimeout(signal, INSPECT_TIMEOUT_MS),
      ).catch(() => [])
      // A backup cannot remove its container while the share is dead.
      const isDead = shares.some(({ problem, volumes }) => problem !== null && volumes.includes(name))
      const standalone = containers.find((each) => !each.task && !(isDead && isScratch(each)))
      if (standalone !== undefined)
        throw new AppError(
          'volume.inUse',
          `The container ${standalone.name} on ${node.hostname} uses ${name}.`,
          {
            hint: 'It is not part of a service, so Swarmdeck cannot recreate it. Remove it, or wait if it belongs to a backup.',
          },
        )
      try {
        const volume = await inspectVolume(engine, name, withTimeout(signal, INSPECT_TIMEOUT_MS))
        return volume === null ? [] : [[name, volume] as const]
      } catch {
        signal.throwIfAborted()
        return [[name, null] as const]
      }
    })
    const volumes = new Map<string, Awaited<ReturnType<typeof inspectVolume>>>(
      (await Promise.all(found)).flat(),
    )
    reached.push({ node, volumes })
  })
  return reached.sort((a, b) => a.node.hostname.localeCompare(b.node.hostname))
}

function planVolume(
  move: ShareMove,
  users: readonly VolumeUser[],
  reached: readonly NodeVolumes[],
): PlannedVolume {
  const { name } = move
  const nodes: SwarmNode[] = []
  const existing: Options[] = []
  let labels: Options = {}
  for (const { node, volumes } of reached) {
    const volume = volumes.get(name)
    const isNeeded = users.some(({ service }) => mayRunWhenStarted(service, node))
    if (volume && locationOf(volume.Options, volume.Driver) === null) {
      if (isNeeded) throw notShareError(name, node)
      continue
    }
    if (volume) existing.push(volume.Options)
    labels = volume?.Labels ?? labels
    if (isNeeded || volume !== undefined) nodes.push(node)
  }
  const declared = users.flatMap(({ raw, service }) => {
    const config = findMountOptions([raw], name)
    if (config !== null && locationOf(config.options, config.driver || 'local') === null)
      throw invalidError(
        `${service.name} does not mount ${name} from one NFS or CIFS share.`,
        'Migrate the volume instead.',
      )
    return config !== null && isStoppable(service) ? [config.options] : []
  })
  if (nodes.length === 0)
    throw new AppError('engine.notFound', `No reachable node has an NFS or CIFS volume named ${name}.`)
  const byLocation = new Map([...existing, ...declared].map((each) => [locationOf(each) ?? '', each]))
  const requested = move.location ?? (byLocation.size === 1 ? [...byLocation.keys()][0] : undefined)
  if (requested === undefined)
    throw invalidError(
      `${name} points to ${formatList([...byLocation.keys()]) || 'an unknown location'}.`,
      'Enter the location that has the current data.',
    )
  const location = locationOf(withLocation({}, requested))
  if (location === null) throw invalidError(`${requested} is not a fixed location.`, 'Remove the template.')
  const base = withMountOptions(byLocation.get(location) ?? declared[0] ?? existing[0], move, location)
  byLocation.delete(location)
  const options = locationOf(base) === location ? base : withLocation(base, requested)
  const hasMixedOptions = new Set(existing.map((each) => withLocation(each, location)['o'])).size > 1
  return { name, location, options, labels, hasMixedOptions, previous: byLocation, nodes }
}

function withMountOptions(
  current: Options | undefined,
  { name, mountOptions }: ShareMove,
  location: string,
): Options {
  if (mountOptions === undefined) {
    if (current !== undefined && volumeKind('local', current) === splitLocation(location).kind) return current
    throw invalidError(
      current === undefined
        ? `The mount options of ${name} could not be read from any node.`
        : `${location} uses another protocol than ${name}.`,
      'Enter the mount options too.',
    )
  }
  const o = mountOptions.replace(new RegExp(String.raw`\bpass\w*=${passwordPlaceholder}`), () => {
    const [password] = extractPasswords({ o: current?.['o'] ?? '' })
    if (password !== undefined) return password
    throw invalidError(`The password of ${name} is not known.`, 'Enter it in the mount options.')
  })
  return { ...current, o }
}

/** A node that is down or drained gets no task now. If it returns with the old volume, health reports that. */
function findSplitRisk(
  { service, volumes: mounted }: VolumeUser,
  moved: readonly string[],
  unreachable: readonly SwarmNode[],
): DataRisk[] {
  const volumes = mounted.filter((name) => moved.includes(name))
  const nodes = unreachable.filter(
    (node) => node.state === 'ready' && node.availability !== 'drain' && mayRunWhenStarted(service, node),
  )
  if (volumes.length === 0 || nodes.length === 0) return []
  return [
    {
      service: service.name,
      volumes,
      text: `Swarmdeck cannot reach ${formatHostnames(nodes)}, where ${service.name} could keep using the old location.`,
      detail: `Set up the connection to ${formatHostnames(nodes)}, or drain ${nodes.length === 1 ? 'that node' : 'those nodes'} first.`,
    },
  ]
}
