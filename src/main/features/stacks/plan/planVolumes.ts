// Plans a stack's volumes. A deploy does not create volumes. Each node creates a volume when a task first
// mounts it. If the node already has a volume with that name, Docker reuses it and ignores the options in
// the stack file.
import { byName } from '#shared/text/naturalSort.ts'
import { volumeKind } from '#shared/storage/shareOptions.ts'
import { extractPasswords } from '#shared/storage/volumeOptions.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { PlanFinding, PlanItem, PlanVolume } from '#shared/model/swarm/stack.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { formatList } from '#core/actions/previewText.ts'
import { findCopyDigest } from '#core/compose/adaptToSwarm/generatedNames.ts'
import { suggestPin } from '#shared/swarm/nodeIdentity.ts'
import { findEligibleNodes } from '../../services/index.ts'
import { listMovingShares } from '../../preflight/index.ts'
import type { DesiredService } from '../model/desiredObjects.ts'
import type { LiveService } from '../model/readLiveSwarm.ts'
import type { FoundVolume, VolumesByNode } from '#core/actions/actionTools.ts'
import { findDesiredVolumes, type DesiredVolume } from '../model/desiredVolumes.ts'
import { locationOf, toShareMove } from '#shared/storage/shareLocation.ts'
import { isHostPath } from '#shared/storage/hostPaths.ts'
import { findCopy, findLocalMounts, type Copy, type DataMount } from '../model/dataMounts.ts'
import type { NodeInspection } from '../model/inspectNodes.ts'
import { findEarlierVolume, type EarlierVolumeContext } from './findEarlierVolume.ts'

export interface VolumePlanContext extends Pick<NodeInspection, 'hostPaths'>, EarlierVolumeContext {
  /** The stack's services that are not in the stack files but will not be pruned. */
  readonly orphans: readonly LiveService[]
  /** All current services of the stack. */
  readonly live: readonly LiveService[]
  readonly nodeVolumes: VolumesByNode
  readonly tasks?: ReadonlyMap<string, Task>
}

type Planned = { readonly items: PlanItem[]; readonly findings: PlanFinding[] }

const itemDefaults = { kind: 'volume', id: null, restarts: false, tasks: 0 } as const

/** Lists the mounted volumes first, then the stack's volumes that no service mounts. */
export function planVolumes(context: VolumePlanContext): Planned {
  const { desired, orphans, live, nodeVolumes, nodes, stack } = context
  const mounted = findDesiredVolumes(desired)
  const names = new Set([...mounted, ...findDesiredVolumes(orphans)].map(({ name }) => name))
  const liveVolumes = findDesiredVolumes(live)
  const planned = mounted.map((volume) => planVolume(volume, context))
  const knownNames = new Set([
    ...liveVolumes.map(({ name }) => name),
    ...[...nodeVolumes.values()].flatMap((each) =>
      each.flatMap((volume) => (volume.stack === stack ? [volume.name] : [])),
    ),
  ])
  const unused = [...knownNames]
    .filter((name) => !names.has(name))
    .flatMap((name) => {
      const nodesWithVolume = nodes.filter(
        ({ id }) => nodeVolumes.get(id)?.some((each) => each.name === name) === true,
      )
      return nodesWithVolume.length === 0
        ? []
        : [planUnusedVolume(name, nodesWithVolume, context, liveVolumes)]
    })
  return {
    items: [...planned, ...unused].map(({ item }) => item),
    findings: [
      ...desired.flatMap((service) => findUnpinnedData(service, context)),
      ...[...planned, ...unused].flatMap(({ findings }) => findings),
    ],
  }
}

type NamedSpec = Pick<DesiredService, 'name' | 'spec'>

function countReplicas(spec: NamedSpec['spec']): number {
  const [mode = 'Replicated'] = Object.keys(spec.Mode ?? {})
  return mode === 'Replicated' ? (spec.Mode?.Replicated?.Replicas ?? 1) : 0
}

const canMove = ({ name, spec }: NamedSpec, nodes: readonly SwarmNode[]): boolean =>
  countReplicas(spec) > 0 && findEligibleNodes(name, spec, nodes).length > 1

/** The host paths that `planVolumes` warns about, unless the nodes report that they are shared. */
export const listUnpinnedPaths = (services: readonly NamedSpec[], nodes: readonly SwarmNode[]): string[] => [
  ...new Set(
    services
      .filter((each) => canMove(each, nodes))
      .flatMap(({ spec }) => findLocalMounts(spec))
      .flatMap(({ location, isWritten }) => (isWritten && isHostPath(location) ? location : [])),
  ),
]

/** Warns if a replicated service writes local data, which a task would leave behind if it moved to another node. */
function findUnpinnedData(
  service: DesiredService,
  { nodeVolumes, hostPaths, nodes, tasks }: VolumePlanContext,
): PlanFinding[] {
  if (!canMove(service, nodes)) return []
  const { name, spec } = service
  const replicas = countReplicas(spec)
  const eligible = findEligibleNodes(name, spec, nodes)
  const found = { volumes: nodeVolumes, hostPaths }
  const findNode = (mount: DataMount, copy: Copy) =>
    eligible.find(({ id }) => findCopy(mount, id, found) === copy)
  // An external volume that is missing, or is a share on only some nodes, has its own warning.
  const skipped = findDesiredVolumes([service]).filter((volume) => {
    const copies = findLocations(volume, eligible, nodeVolumes, new Set())
    return volume.asked === null && (copies.length === 0 || copies.some(isShare))
  })
  const local = findLocalMounts(spec, found)
    .filter(({ isWritten, source }) => isWritten && !skipped.some((volume) => volume.name === source))
    // A single file is usually configuration that was mounted without `:ro`.
    .filter((mount) => !findNode(mount, 'file'))
  if (local.length === 0) return []
  const volumes = formatList([...new Set(local.map(({ source }) => source))])
  const mounted = findLocalMounts(service.live?.spec ?? {}).map(({ source }) => source)
  const [existing] = local
    .filter(({ source }) => !mounted.includes(source))
    .flatMap((mount) => {
      // The preflight reports a volume that only excluded nodes have.
      const candidates = isHostPath(mount.location) && !findNode(mount, 'data') ? nodes : eligible
      const holders = candidates.filter(({ id }) => findCopy(mount, id, found) === 'data')
      return holders.length === 0 ? [] : { source: mount.source, holders }
    })
  // Other nodes may have old copies of the data that the service uses.
  const running = [...(tasks?.values() ?? [])].filter(
    ({ serviceId, phase }) => serviceId === service.live?.id && phase === 'running',
  )
  const preferred = existing?.holders ?? eligible
  const location =
    preferred.find(({ id }) => running.some(({ nodeId }) => nodeId === id)) ??
    existing?.holders[0] ??
    local.flatMap((mount) => findNode(mount, 'data') ?? [])[0] ??
    eligible[0]
  if (location === undefined) return []
  const singleTaskMessage =
    existing === undefined
      ? `If ${name} moves to another node, its data in ${volumes} will be left behind.`
      : existing.holders.length === 1
        ? `${name} may start without its existing data, because only ${location.hostname} has the data in ${existing.source}.`
        : `${name} may start without its current data, because ${formatList(existing.holders.map(({ hostname }) => hostname))} each have their own data in ${existing.source}.`
  return [
    {
      severity: 'warning',
      code: 'plan.dataStays',
      message:
        replicas === 1
          ? singleTaskMessage
          : `The ${replicas} tasks of ${name} may run on different nodes, and each node will keep separate data in ${volumes}.`,
      hint: `Pin the service to one node with a constraint such as ${suggestPin(location, nodes)}, or put the data on a network share.`,
      item: name,
      place: null,
    },
  ]
}

interface PlannedVolume {
  readonly item: PlanItem
  readonly findings: readonly PlanFinding[]
}

function planVolume(volume: DesiredVolume, context: VolumePlanContext): PlannedVolume {
  const { desired, nodeVolumes, nodes } = context
  const { name, asked, services } = volume
  const users = desired.filter((service) => services.includes(service.name))
  const eligible = new Set(
    users.flatMap((service) => findEligibleNodes(service.name, service.spec, nodes).map(({ id }) => id)),
  )
  const locations = findLocations(volume, nodes, nodeVolumes, eligible)
  const existing = locations.filter(({ state }) => state === 'there' || state === 'differs')
  const uncheckedNodes = locations.filter(({ state }) => state === 'unread')
  const startsTasks = users.some(({ changes }) => changes)
  // If a running service mounts the volume, assume that it exists even if no node could be checked.
  const isAlreadyMounted = users.some(
    ({ live }) => live !== null && findDesiredVolumes([live]).some((each) => each.name === name),
  )
  const isCreated =
    asked !== null &&
    startsTasks &&
    existing.length === 0 &&
    (uncheckedNodes.length === 0 || !isAlreadyMounted)
  const kind = asked === null ? null : volumeKind(asked['driver'] ?? 'local', asked)
  const share = asked === null ? existing.find(isShare) : undefined
  const fields = isCreated
    ? Object.entries(asked).map(([option, after]) => ({
        name: option === 'driver' ? option : `driver_opts.${option}`,
        now: null,
        after,
        drift: false,
      }))
    : []
  return {
    item: {
      ...itemDefaults,
      name,
      verb: isCreated ? 'create' : 'leave',
      fields,
      fieldCount: asked === null ? 0 : Object.keys(asked).length,
      note: share === undefined ? describeLocations(locations, isCreated, kind) : shareNote(share, locations),
      volume: { asked: asked === null ? null : { ...asked }, nodes: locations },
    },
    findings: [
      ...findOptionMismatch(volume, locations, users, nodes),
      ...(isCreated && kind === 'local' ? findEarlierVolume(volume, context) : []),
      ...(share === undefined
        ? []
        : findMissingShare(
            volume,
            share,
            locations,
            nodes.filter(({ id }) => eligible.has(id)),
          )),
      ...(asked === null && existing.length === 0 && uncheckedNodes.length === 0 && locations.length > 0
        ? [missingVolumeFinding(name, services)]
        : []),
    ],
  }
}

type VolumeLocation = PlanVolume['nodes'][number]

/** Returns the volume's state on each node that has the volume or can run a service that mounts it. */
function findLocations(
  volume: DesiredVolume,
  nodes: readonly SwarmNode[],
  volumesByNode: VolumesByNode,
  eligible: ReadonlySet<string>,
): VolumeLocation[] {
  return nodes
    .flatMap(({ id, hostname }): VolumeLocation[] => {
      const nodeVolumes = volumesByNode.get(id)
      const existingVolume = nodeVolumes?.find((each) => each.name === volume.name)
      if (existingVolume !== undefined) {
        const differs = findOptionDifferences(volume, existingVolume)
        const state = differs.length > 0 ? 'differs' : 'there'
        return [{ hostname, state, options: { ...existingVolume.options }, differs }]
      }
      const state = nodeVolumes === undefined ? 'unread' : 'absent'
      return eligible.has(id) ? [{ hostname, state, options: {}, differs: [] }] : []
    })
    .toSorted((a, b) => byName(a.hostname, b.hostname))
}

/**
 * Returns the names of the options that differ, including `password` if the passwords differ. An external
 * volume has no requested options, so its result is empty.
 */
function findOptionDifferences(
  { asked, passwordMark }: DesiredVolume,
  existingVolume: FoundVolume,
): string[] {
  if (asked === null) return []
  const keys = Object.keys({ ...asked, ...existingVolume.options }).filter(
    (key) => asked[key] !== existingVolume.options[key],
  )
  return passwordMark === existingVolume.passwordMark ? keys : [...keys, 'password']
}

function describeLocations(
  locations: readonly VolumeLocation[],
  isCreated: boolean,
  kind: string | null,
): string {
  const hostnamesWithState = (...states: readonly VolumeLocation['state'][]): string[] =>
    locations.filter(({ state }) => states.includes(state)).map(({ hostname }) => hostname)
  const existing = hostnamesWithState('there', 'differs')
  const absentNodes = hostnamesWithState('absent')
  const uncheckedNodes = hostnamesWithState('unread')
  const candidates = [...absentNodes, ...uncheckedNodes]
  const locationText = isCreated
    ? candidates.length === 0
      ? 'No node can run the tasks that use this volume yet'
      : candidates.length === 1
        ? `Will be created on ${formatList(candidates)} when a task first mounts it`
        : `Will be created on each node (${formatList(candidates)}) when a task first runs on that node`
    : existing.length === 0
      ? absentNodes.length === 0 && uncheckedNodes.length > 0
        ? `Unchanged; ${formatList(uncheckedNodes)} could not be checked`
        : 'Not created yet, because no task has mounted it'
      : `Stays on ${formatList(existing)}${absentNodes.length === 0 ? '' : `; will be created on ${formatList(absentNodes)} when a task moves there`}`
  // Add a note that local data does not follow a task to another node.
  const localNote =
    kind === 'local' && existing.length + candidates.length > 1
      ? '. Each node keeps its own data, which tasks on other nodes cannot see'
      : ''
  return `${locationText}${localNote}`
}

function findOptionMismatch(
  { name, asked }: DesiredVolume,
  locations: readonly VolumeLocation[],
  users: VolumePlanContext['desired'],
  nodes: readonly SwarmNode[],
): PlanFinding[] {
  const mismatched = locations.filter(({ state }) => state === 'differs')
  if (mismatched.length === 0) return []
  const keys = [...new Set(mismatched.flatMap(({ differs }) => differs))]
  const nodesWithVolume = formatList(mismatched.map(({ hostname }) => hostname))
  const hasMoved = mismatched.some(
    ({ options }) => ![null, locationOf(asked ?? {})].includes(locationOf(options)),
  )
  const moving = users.flatMap(({ spec, live }) =>
    listMovingShares({ name, before: live?.spec ?? null, after: spec }, nodes),
  )
  // The preflight checks a change that would split a share's data.
  if (hasMoved && moving.some(({ volume }) => volume === name)) return []
  const relocate = hasMoved ? toShareMove(name, asked ?? {}) : undefined
  return [
    {
      severity: 'warning',
      code: 'plan.volumeDiffers',
      message: `The volume ${name} already exists on ${nodesWithVolume} with different options (${formatList(keys)}). Tasks there will use the existing options.`,
      ...(relocate && { relocate }),
      hint: relocate
        ? 'To apply the new options, change the volume’s location.'
        : 'To apply the new options, migrate to a new volume, or remove the existing volume when it is not in use.',
      item: name,
      kind: 'volume',
      place: null,
    },
  ]
}

const kindOf = ({ options }: VolumeLocation): string => volumeKind(options['driver'] ?? 'local', options)

/** Whether the data is outside Docker's own folder: on a network share, or in a folder that the volume binds. */
const isShare = (location: VolumeLocation): boolean => ['nfs', 'cifs', 'bind'].includes(kindOf(location))

const describeShare = (location: VolumeLocation): string =>
  kindOf(location) === 'bind' ? `bind mount of ${location.options['device']}` : 'network share'

function shareNote(share: VolumeLocation, locations: readonly VolumeLocation[]): string {
  const names = (subset: readonly VolumeLocation[]): string =>
    formatList(subset.map(({ hostname }) => hostname))
  const absent = locations.filter(({ state }) => state === 'absent')
  const rest = absent.length === 0 ? '' : `; a task on ${names(absent)} will get an empty local volume`
  return `Set up as a ${describeShare(share)} on ${names(locations.filter(isShare))}${rest}`
}

/**
 * Warns if an external volume is a network share or a bind mount, but is missing on some nodes. Docker would create an
 * empty local volume on those nodes.
 */
function findMissingShare(
  { name, services }: DesiredVolume,
  share: VolumeLocation,
  locations: readonly VolumeLocation[],
  eligibleNodes: readonly SwarmNode[],
): PlanFinding[] {
  const withoutShare = (state: VolumeLocation['state']): SwarmNode[] =>
    eligibleNodes.filter(({ hostname }) =>
      locations.some(
        (location) => location.hostname === hostname && location.state === state && !isShare(location),
      ),
    )
  const [absent, local, uncheckedNodes] = [
    withoutShare('absent'),
    withoutShare('there'),
    withoutShare('unread'),
  ]
  const nodesWithoutShare = [...absent, ...local]
  if (nodesWithoutShare.length + uncheckedNodes.length === 0) return []
  const names = (subset: readonly SwarmNode[]): string => formatList(subset.map(({ hostname }) => hostname))
  const { driver = 'local', ...options } = share.options
  // Do not offer to create a volume that needs a password, because only the masked password is available. A
  // bound folder may be missing on the other nodes, or may hold other data there.
  const isBind = kindOf(share) === 'bind'
  const canCreate = !isBind && absent.length > 0 && extractPasswords(options).length === 0
  return [
    {
      severity: 'warning',
      code: 'plan.shareMissing',
      message:
        nodesWithoutShare.length === 0
          ? `Swarmdeck could not check whether the external volume ${name} exists on ${names(uncheckedNodes)}. If the volume is missing, ${formatList(services)} will get an empty local volume instead of the ${describeShare(share)} that ${share.hostname} uses.`
          : `The external volume ${name} is set up as a ${describeShare(share)} on ${share.hostname}, but not on ${names(nodesWithoutShare)}. There, ${formatList(services)} will get ${local.length === 0 ? 'an empty' : 'a'} local volume instead.`,
      hint: isBind
        ? `Add the constraint node.hostname == ${share.hostname}. If all nodes mount the same data at that path, declare the volume with driver_opts instead.`
        : `${local.length === 0 ? '' : `Remove the local volume on ${names(local)}. `}Create the volume on those nodes, or declare the volume with driver_opts in the Compose file.`,
      item: name,
      kind: 'volume',
      place: null,
      ...(canCreate && { newVolume: { name, nodes: absent.map(({ id }) => id), driver, options } }),
    },
  ]
}

const missingVolumeFinding = (name: string, services: readonly string[]): PlanFinding => ({
  severity: 'warning',
  code: 'plan.volumeMissing',
  message: `The external volume ${name} does not exist on any node that can run ${formatList(services)}. Each node will create an empty local volume.`,
  hint: 'Create the volume on those nodes first, or correct its name.',
  item: name,
  kind: 'volume',
  place: null,
})

function planUnusedVolume(
  name: string,
  nodesWithVolume: readonly SwarmNode[],
  { stack, nodeVolumes }: VolumePlanContext,
  liveVolumes: readonly DesiredVolume[],
): PlannedVolume {
  const locationText = formatList(nodesWithVolume.map(({ hostname }) => hostname))
  const wasMounted = liveVolumes.some((volume) => volume.name === name)
  const isCopy =
    findCopyDigest(name) !== undefined &&
    nodesWithVolume.some(({ id }) =>
      nodeVolumes.get(id)?.some((each) => each.name === name && each.folderDigest),
    )
  return {
    item: {
      ...itemDefaults,
      name,
      verb: 'leave',
      fields: [],
      fieldCount: 0,
      note: isCopy
        ? 'An earlier copy of a folder, which stays while a rollback may need it'
        : `No service in ${stack} mounts this volume${wasMounted ? ' anymore' : ''}. The volume and its data will stay on ${locationText}`,
      volume: {
        asked: null,
        nodes: nodesWithVolume.map(({ id, hostname }) => ({
          hostname,
          state: 'there' as const,
          options: { ...nodeVolumes.get(id)?.find((each) => each.name === name)?.options },
          differs: [],
        })),
      },
    },
    findings:
      wasMounted && !isCopy
        ? [
            {
              severity: 'note',
              code: 'plan.volumeLeft',
              message: `The volume ${name} is no longer mounted. The volume and its data will stay on ${locationText}.`,
              hint: 'Remove the volume when you no longer need its data.',
              item: name,
              kind: 'volume',
              place: null,
            },
          ]
        : [],
  }
}
