// Plans where a backup is restored and which services stop or move. All validation happens here, before any change.
import { z } from 'zod'
import type { ActionOf } from '#shared/actions/index.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { AppError } from '#shared/errors.ts'
import type { DatabaseKind, DatabaseStorage } from '#shared/model/data/databaseStorage.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Volume } from '#shared/model/data/volume.ts'
import { shareAddress, volumeKind } from '#shared/storage/shareOptions.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { list, parseRecord, text } from '#core/docker/fieldSchemas.ts'
import { inspectContainer } from '#core/docker/api/containers.ts'
import { orNull } from '#core/docker/notFound.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { readService, type RawSpec } from '#core/state/read/rawService.ts'
import {
  movedSpec,
  resolveNodes,
  compareLocations,
  readVolumes,
  inspectVolume,
  readVolumeUsage,
  type VolumeInstance,
  type DriverConfig,
  type ServiceMounts,
  type VolumeMove,
  notSwappableError,
  readDataMounts,
  type PathToKeep,
} from '../../storage/index.ts'
import type { StoredBackup } from '../backupTypes.ts'
import type { NewServer } from '../databases/loadDatabase.ts'
import { readPostgresSettings } from '../databases/postgresSettings.ts'
import { readRunningDatabase, readServerConfig } from '../databases/readServerConfig.ts'
import { assertOnlyRestore } from './concurrentRestores.ts'
import { findCurrentVolume, findDatabaseVolume, findVolumeInUse } from './restoreTarget.ts'
import { verifyRunningServer } from './verifyRestore.ts'
import type { BackupTools } from '../backupTools.ts'
import type { Proposal } from '#core/actions/proposal.ts'
import { isScratch } from '#core/containers/scratchContainers.ts'
import { proposeStops, toSpecChange } from '../../services/index.ts'
import { boundFolderOf, isHostPath } from '#shared/storage/hostPaths.ts'
import { findContainerFolder, findHostPathUsers, listHostPathInstances } from './restoreHostPath.ts'
import { constraintFor, replaces } from '#shared/swarm/nodeIdentity.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'

export type RestoreAction = ActionOf<'backup.restore'>

/** A folder in a service's container. After the restore, the folder's data must be stored in `volume`. */
export interface VolumeUse {
  readonly serviceId: string
  readonly volume: string
  readonly folder: string
}

export interface RestorePlan {
  readonly backup: StoredBackup
  readonly node: SwarmNode
  /** The volume or host path that holds the restored data afterward. */
  readonly volume: string
  readonly isInPlace: boolean
  /**
   * Set if the restore target is a network share. The share must be empty, except for an in-place restore.
   */
  readonly share: { readonly address: string; readonly volume: DriverConfig } | null
  /** Set if the target is a bind mount, or a volume that binds a folder. `keep` lists the paths in it that stay. */
  readonly hostPath?: { readonly path: string; readonly keep: readonly PathToKeep[] } | undefined
  /** Services that only read the host path and cannot be stopped. They keep running. */
  readonly readers?: readonly string[]
  /**
   * The temporary database server that the dump is loaded into. Null if the backup contains files instead of a
   * database dump.
   */
  readonly server: Omit<NewServer, 'volume'> | null
  /** Where the database's service keeps its data. Null if the service is gone. */
  readonly database: DatabaseStorage | null
  /** The services that the restore either stops (in-place restore) or switches to the new volume. */
  readonly users: readonly Service[]
  readonly uses: readonly VolumeUse[]
  /** The volume that holds the current data, if it is known. */
  readonly from: string | null
  /** The address of the network share that the services will no longer use after the restore. */
  readonly leftShare: string | null
  /** No running container may use these volumes while the data is replaced. */
  readonly mounted: ReadonlyArray<{ readonly nodeId: string; readonly volume: string }>
}

interface Context extends ActionContext<BackupTools> {
  readonly state: ClusterState
  readonly mounts: ServiceMounts
}

type Source = Pick<RestorePlan, 'backup' | 'server' | 'database'>
type Target = Omit<RestorePlan, keyof Source>

/**
 * @throws AppError `engine.notFound` if the node does not exist
 * @throws AppError `input.invalid` if the volume is unsuitable
 * @throws AppError `volume.inUse` if a service or container that uses the volume cannot be stopped
 * @throws any error from the backup destination
 */
export async function planRestore(
  { destination, copy: path, into }: RestoreAction,
  actionContext: ActionContext<BackupTools>,
): Promise<RestorePlan> {
  const { engine, tools, signal } = actionContext
  const state = await tools.clusterState(signal)
  const backup = await tools.storedBackups.find({ destination, path }, signal)
  const context = { ...actionContext, state, mounts: await readDataMounts(engine, signal) }
  const service = [...state.services.values()].find(({ name }) => name === backup.service)
  const server =
    backup.kind === 'volume' ? null : await resolveServerConfig(backup, backup.kind, service, actionContext)
  const database = service?.database?.kind === backup.kind ? service.database : null
  const from =
    backup.kind === 'volume'
      ? findCurrentVolume(backup, context.mounts, service !== undefined)
      : await findDumpVolume(backup, service, context)
  if (
    backup.hostPath?.isFile === true &&
    (into.kind === 'newVolume' || (typeof from === 'string' && !isHostPath(from)))
  )
    throw new AppError(
      'input.invalid',
      `${backup.name} is a single file, so it cannot be restored into a volume.`,
      {
        field: 'into',
        hint: 'Deploy a service that mounts the file, then restore in place.',
      },
    )
  const target =
    into.kind === 'newVolume'
      ? await planNewVolume(backup, into, from, context)
      : await planInPlace(backup, from, context)
  for (const user of target.users) assertNoDataLoss(user, target, database)
  const plan = { backup, server, database, ...target }
  if (plan.isInPlace) await assertOnlyRestore(plan, tools, signal)
  await verifyRunningServer(plan, context)
  return plan
}

const mountOptions = z.object({
  Mounts: list(z.object({ Source: text, VolumeOptions: z.object({ Subpath: text }).nullish() })),
})

async function findDumpVolume(
  backup: StoredBackup,
  service: Service | undefined,
  { engine, signal }: ActionContext,
): Promise<string | AppError> {
  if (service?.database?.kind !== backup.kind)
    return new AppError('input.invalid', `No service runs the database ${backup.name}.`, {
      field: 'into',
      hint: 'Deploy the service first, or restore into a new volume without switching to it.',
    })
  const volume = findDatabaseVolume(service.name, service.database)
  const { Spec } = await readService(engine, service.id, signal)
  const { Mounts } = parseRecord(mountOptions, Spec.TaskTemplate.ContainerSpec ?? {}, service.name)
  if (!Mounts.some(({ Source, VolumeOptions }) => Source === volume && Boolean(VolumeOptions?.Subpath)))
    return volume
  return new AppError('input.invalid', `${service.name} keeps its data in a subpath of a volume.`, {
    field: 'into',
    hint: `Restore into a new volume without switching to it. Then manually mount that volume at ${service.database.mountAt}.`,
  })
}

/** Finds the services that mount any of the volumes, and the folders that each service uses in those volumes. */
function findUsers(
  volumes: readonly string[],
  { state, mounts }: Context,
): { readonly users: Service[]; readonly uses: VolumeUse[] } {
  const uses = volumes.flatMap((volume) =>
    (mounts.get(volume) ?? []).map(({ id, name, target }) => {
      const service = state.services.get(id)
      // The mounts were read after the cluster state, so they can include a newer service.
      if (service === undefined)
        throw new AppError(
          'engine.conflict',
          `Swarmdeck has not yet loaded the new service ${name}, which mounts ${volume}.`,
          {
            hint: 'Try again in a few seconds.',
          },
        )
      const { database } = service
      const isDataMount = database?.mount?.source === volume && database.mountAt === target
      return { serviceId: id, volume, folder: isDataMount ? database.folder : target }
    }),
  )
  const ids = new Set(uses.map(({ serviceId }) => serviceId))
  return { users: [...ids].flatMap((id) => state.services.get(id) ?? []), uses }
}

async function planNewVolume(
  backup: StoredBackup,
  { volume, node: reference, move }: Extract<RestoreAction['into'], { kind: 'newVolume' }>,
  from: string | AppError,
  context: Context,
): Promise<Target> {
  const { state, mounts, tools, signal } = context
  const [node] = resolveNodes(state, [reference])
  if (node === undefined)
    throw new AppError('engine.notFound', `There is no node ${reference} in this swarm.`)
  const engine = await (await tools.nodeHost(node.id, signal)).engine(signal)
  if ((await inspectVolume(engine, volume, signal)) !== null) throw volumeExistsError(node, volume)
  const common = { node, volume, isInPlace: false, share: null, mounted: [] }
  if (!move) return { ...common, users: [], uses: [], from: null, leftShare: null }
  if (from instanceof AppError)
    throw new AppError(from.code, from.message, { field: 'move', hint: from.hint })
  if (isHostPath(from))
    throw new AppError(
      'input.invalid',
      `The services mount the host folder ${from}, so they cannot be switched to a volume.`,
      {
        field: 'move',
        hint: 'Restore in place, or restore into a new volume without switching to it.',
      },
    )
  const { users, uses } = findUsers([from], context)
  if (users.length === 0)
    throw new AppError('input.invalid', `No service mounts a volume that contains ${backup.name}’s data.`, {
      field: 'move',
      hint: 'Restore into a new volume without switching to it. Then manually mount that volume in each service that needs it.',
    })
  const shareOptions = [...(mounts.get(from) ?? []), ...(backup.volume?.name === from ? [backup.volume] : [])]
    .map(({ options }) => options)
    .find((options) => isShare({ driver: 'local', options }))
  const leftShare = shareOptions === undefined ? null : shareAddress(shareOptions)
  return { ...common, users, uses: uses.map((use) => ({ ...use, volume })), from, leftShare }
}

export const volumeExistsError = ({ hostname }: SwarmNode, volume: string): AppError =>
  new AppError('input.invalid', `${hostname} already has a volume named ${volume}.`, {
    field: 'volume',
    hint: 'Choose another name, or restore in place.',
  })

const isShare = ({ driver, options }: DriverConfig): boolean =>
  ['nfs', 'cifs'].includes(volumeKind(driver, options))

const runningTasks = ({ tasks }: ClusterState, users: readonly Service[]) =>
  [...tasks.values()].filter(
    ({ serviceId, phase }) => phase === 'running' && users.some(({ id }) => id === serviceId),
  )

async function planInPlace(backup: StoredBackup, from: string | AppError, context: Context): Promise<Target> {
  if (from instanceof AppError) throw from
  const { engine, state, tools, signal } = context
  const all = findUsers([from], context)
  const tasks = runningTasks(state, all.users)
  const current =
    (await findContainerFolder(from, backup, context)) ??
    findVolumeInUse(
      isHostPath(from)
        ? listHostPathInstances(from, context)
        : await readVolumeUsage(engine, state, from, tools, signal),
      {
        volume: from,
        origin: backup.node,
        taskNodeIds: new Set(tasks.flatMap(({ nodeId }) => nodeId ?? [])),
        isShared: backup.dataId?.startsWith('share:') === true,
      },
    )
  const { node } = current
  const common = { node, volume: from, from, isInPlace: true, leftShare: null }
  if (isShare(current)) return { ...common, ...(await planShare(from, current, context)) }
  const path = boundFolderOf(current.driver, current.options)
  if (path !== null) {
    const { mounts, containers, ...found } = await findHostPathUsers(
      { source: from, path, node, backup },
      context,
    )
    const { users, uses } = findUsers([...mounts.keys()], { ...context, mounts })
    assertStoppable(from, users, containers)
    return { ...common, ...found, users, uses }
  }
  if (volumeKind(current.driver, current.options) !== 'local') throw notSwappableError(from)
  // Exclude services that run only on other nodes. A local volume with the same name on another node is a
  // different volume.
  const users = all.users.filter(({ id, constraints }) => {
    const serviceTasks = tasks.filter(({ serviceId }) => serviceId === id)
    return serviceTasks.length === 0
      ? meetsConstraints(node, constraints)
      : serviceTasks.some(({ nodeId }) => nodeId === node.id)
  })
  assertStoppable(from, users, await findStandaloneContainers(current, context))
  return { ...common, users, uses: all.uses, share: null, mounted: [{ nodeId: node.id, volume: from }] }
}

/**
 * Plans a restore to a network share. Any service on any node may mount the share or one of its subfolders,
 * even under a different volume name.
 */
async function planShare(
  name: string,
  { driver, options }: VolumeInstance,
  context: Context,
): Promise<Pick<Target, 'users' | 'uses' | 'share' | 'mounted'>> {
  const share = { address: shareAddress(options) ?? name, volume: { driver, options } }
  const isOnShare = (other: DriverConfig): boolean =>
    ['same', 'within'].includes(compareLocations(share.volume, other))
  let volumes: readonly Volume[] = []
  let unreachable: readonly string[] = []
  for await (const snapshot of readVolumes(context, false, context.signal)) {
    volumes = snapshot.volumes
    unreachable = snapshot.nodes.flatMap(({ nodeId, error }) => (error === null ? [] : nodeId))
  }
  const instances = volumes.flatMap((volume) =>
    volume.on.filter(isOnShare).map((on) => ({ ...on, volume: volume.name })),
  )
  const declared = [...context.mounts].flatMap(([volume, services]) =>
    services.some((service) => isOnShare({ driver: 'local', options: service.options })) ? volume : [],
  )
  const { users, uses } = findUsers(
    [...new Set([name, ...instances.map(({ volume }) => volume), ...declared])],
    context,
  )
  const unreachableTask = runningTasks(context.state, users).find(({ nodeId }) =>
    unreachable.includes(nodeId ?? ''),
  )
  if (unreachableTask !== undefined)
    throw new AppError(
      'volume.inUse',
      `The task ${unreachableTask.name} uses the share ${share.address} from an unreachable node. Swarmdeck cannot verify that the task has stopped.`,
      { hint: 'Reconnect or drain that node first.' },
    )
  const standalone = instances.flatMap(({ users: containers, hostname }) =>
    containers.flatMap((each) =>
      each.running && each.service === null && !isScratch(each) ? `${each.name} on ${hostname}` : [],
    ),
  )
  assertStoppable(name, users, standalone)
  return { users, uses, share, mounted: instances.map(({ nodeId, volume }) => ({ nodeId, volume })) }
}

const containerState = z.object({ State: z.object({ Status: text }) })

/**
 * Returns false if the container no longer exists or was never started. In both cases, it has no volumes
 * mounted.
 */
export async function hasStarted(
  engine: ActionContext['engine'],
  id: string,
  signal: AbortSignal,
): Promise<boolean> {
  const raw = await orNull(inspectContainer(engine, id, signal))
  return raw !== null && parseRecord(containerState, raw, 'a container').State.Status !== 'created'
}

async function findStandaloneContainers(
  { holders, node }: VolumeInstance,
  { tools, signal }: ActionContext,
): Promise<string[]> {
  const engine = await (await tools.nodeHost(node.id, signal)).engine(signal)
  const names: string[] = []
  for (const { id, name, running, task } of holders)
    if (running && !task && (await hasStarted(engine, id, signal))) names.push(`${name} on ${node.hostname}`)
  return names
}

/**
 * Throws if the volume is used by a standalone container, a global service or a job. The restore can stop and
 * restart only replicated services.
 */
function assertStoppable(volume: string, users: readonly Service[], containers: readonly string[]): void {
  const services = users.filter(({ mode }) => mode.kind !== 'replicated').map(({ name }) => name)
  const names = [...services, ...containers]
  if (names.length === 0) return
  throw new AppError(
    'volume.inUse',
    `${formatList(names)} ${names.length === 1 ? 'uses' : 'use'} ${volume} and cannot be stopped for the restore.`,
    {
      hint:
        services.length > 0
          ? 'Global services and jobs cannot be scaled to 0. Remove them before you restore, or restore into a new volume.'
          : 'Stop the container first, or restore into a new volume.',
    },
  )
}

/** Throws if restarting this database would lose data that is not in the backup. */
function assertNoDataLoss(
  { id, name, database }: Service,
  { uses }: Target,
  restoredDatabase: DatabaseStorage | null,
): void {
  if (database === undefined || database === restoredDatabase) return
  const sharesVolume = uses.some(({ serviceId, folder }) => serviceId === id && folder === database.folder)
  if (restoredDatabase !== null && sharesVolume && database.marker !== restoredDatabase.marker)
    throw new AppError(
      'input.invalid',
      `${name} stores another database in the same volume. That database would be empty after the restore.`,
      {
        field: 'into',
        hint: 'Restore into a new volume without switching to it. Then manually mount that volume only in the service that you are restoring.',
      },
    )
}

const container = z.object({
  Env: z.array(z.string()).nullish(),
  Command: z.array(z.string()).nullish(),
  Args: z.array(z.string()).nullish(),
  User: z.string().nullish(),
})

/**
 * Configures the temporary database server from the service's settings. If the service no longer exists,
 * uses the image that is recorded in the backup.
 */
export async function resolveServerConfig(
  backup: StoredBackup,
  kind: DatabaseKind,
  service: Service | undefined,
  { engine, tools, signal }: Pick<ActionContext, 'engine' | 'tools' | 'signal'>,
): Promise<Omit<NewServer, 'volume'>> {
  if (service === undefined || service.database?.kind !== kind) {
    if (backup.image !== null)
      return { kind, image: backup.image, env: [], args: [], user: null, configOptions: backup.configOptions }
    throw new AppError(
      'backup.damaged',
      `The backup of ${backup.name} does not record which database image is needed to restore it.`,
    )
  }
  const { Spec } = await readService(engine, service.id, signal)
  const running = await readRunningDatabase(service, { tools, signal }, readServerConfig)
  const configOptions = running?.options ?? backup.configOptions
  const settings = await readPostgresSettings(service, 'restore', { tools, signal })
  return { ...serverFromSpec(kind, Spec), image: service.image, configOptions, settings }
}

export function serverFromSpec(kind: DatabaseKind, spec: RawSpec): Omit<NewServer, 'volume'> {
  const subject = `service ${spec.Name}`
  const { Env, Command, Args, User } = parseRecord(container, spec.TaskTemplate.ContainerSpec ?? {}, subject)
  return {
    kind,
    image: imageOf(spec),
    env: Env ?? [],
    args: [...(Command ?? []), ...(Args ?? [])],
    user: User || null,
  }
}

/** The spec changes for a service that moves to the new volume. */
export const toVolumeMove = (
  { node, from, volume }: RestorePlan,
  { constraints }: Service,
  state: Pick<ClusterState, 'nodes'>,
): VolumeMove => ({
  from: from ?? volume,
  to: { name: volume, driver: 'local', options: {}, labels: {} },
  nodeIds: [node.id],
  constraints: pinConstraints(node, constraints, state),
})

/** A restore into a new volume can move a service to the restore's node, away from its other volumes. */
export async function proposeRestore(plan: RestorePlan, context: ActionContext): Promise<Proposal> {
  if (plan.isInPlace)
    return proposeStops(
      plan.users.map(({ id }) => id),
      context,
    )
  const state = await context.tools.clusterState(context.signal)
  const services = await Promise.all(
    plan.users.map(async (user) => {
      const service = await readService(context.engine, user.id, context.signal)
      const after = movedSpec(service.Spec, toVolumeMove(plan, user, state))
      const replacedVolumes = plan.from === null ? [] : [plan.from]
      return { ...toSpecChange(service, after), restarts: true, mayMove: true, replacedVolumes }
    }),
  )
  return { services }
}

/**
 * Returns placement constraints that select only this node. Drops any constraint that excludes the node. If
 * other nodes would still match, adds a constraint that names the node.
 */
export function pinConstraints(
  node: SwarmNode,
  constraints: readonly string[],
  { nodes }: Pick<ClusterState, 'nodes'>,
): string[] {
  const satisfied = constraints.filter((each) => meetsConstraints(nodes.get(node.id) ?? node, [each]))
  const isOnlyMatch = [...nodes.values()].every(
    (each) => each.id === node.id || replaces(node, each) || !meetsConstraints(each, satisfied),
  )
  return isOnlyMatch ? satisfied : [...satisfied, constraintFor(node, nodes)]
}
