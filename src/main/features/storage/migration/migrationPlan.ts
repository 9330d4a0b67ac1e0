// Plans a volume migration without changing anything. The plan lists the data to copy, the services to stop
// and the services to switch to the new volume.
import { databaseStorage } from '#shared/databases/databaseStorage.ts'
import { AppError } from '#shared/errors.ts'
import type { DataRisk } from '#shared/model/data/dataRisk.ts'
import type { ActionOf } from '#shared/actions/index.ts'
import { shareAddress, volumeKind } from '#shared/storage/shareOptions.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { rawService, type RawSpec } from '#core/state/read/rawService.ts'
import { listRawServices } from '#core/state/read/rawServices.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { formatList } from '#core/actions/previewText.ts'
import { withStackLabel } from '../mounts/mountVolume.ts'
import type { VolumeMove } from './switchVolume.ts'
import { unmaskSharePassword } from '../shares/unmaskSharePassword.ts'
import { compareLocations, getVolumeLocation } from '../volumes/volumeLocation.ts'
import { readVolumeUsage, type VolumeInstance, type VolumeUsage } from '../volumes/volumeUsage.ts'
import type { StoppedService } from '../stopServices.ts'
import { checkVolumeName } from '../volumes/checkVolumeName.ts'
import { assertRemovable, type VolumeSpec } from '../volumes/volumeApi.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import type { Proposal } from '#core/actions/proposal.ts'
import { isScratch } from '#core/containers/scratchContainers.ts'
import { nodeNames, readServices, toSpecChange } from '../../services/index.ts'
import { isIdleRunOnce, localData, type Service } from '#shared/model/swarm/service.ts'
import { canUnpin } from '#shared/state/unpin.ts'
import { checkOverlap } from './checkOverlap.ts'

export type MigrateAction = ActionOf<'volume.migrate'>

export interface MigrationPlan {
  readonly usage: VolumeUsage
  readonly warnings: readonly string[]
  /** The migration requires `acceptDataLoss` if there are any. */
  readonly dataRisks: DataRisk[]
  /** If the volume is a share with a password, its options contain that password in plain text. */
  readonly newVolume: VolumeSpec
  /** One entry per service, even if it mounts the volume several times. */
  readonly services: ReadonlyArray<{
    readonly id: string
    readonly name: string
    readonly image: string
    readonly spec: RawSpec
    readonly move: VolumeMove
  }>
  readonly isShare: boolean
  /** The volumes to copy from, in order. */
  readonly copies: readonly VolumeInstance[]
  /** Volumes that point to the same files as the new volume, and so need no copy. */
  readonly inPlace: readonly VolumeInstance[]
  /** The replicated services to stop during the copy, with the replica counts to restore afterward. */
  readonly stops: readonly StoppedService[]
  /**
   * Replicated services that keep running. Each needs a temporary placement constraint, so that its new tasks
   * start on the nodes that have its data.
   */
  readonly servicesToConstrain: readonly StoppedService[]
  /** Services that keep running during the copy. */
  readonly keepRunning: readonly string[]
  /** A database service that has its data in the volume and no user. */
  readonly rootDatabase: string | undefined
  /** The pinned services whose last local data moves to a share. */
  readonly pins: { readonly removed: readonly Service[]; readonly kept: readonly Service[] }
}

/**
 * Throws AppError `engine.notFound` if no node has the volume and no service mounts it.
 * Throws AppError `input.invalid` in these cases:
 * - Copying would mix different data.
 * - No image is available to run the copy.
 * - The new name is taken.
 * - A required password is not stored.
 */
export async function planMigration(
  engine: Engine,
  state: ClusterState,
  action: MigrateAction,
  tools: Pick<ActionTools, 'nodeHost' | 'sharePassword'>,
  signal: AbortSignal,
): Promise<MigrationPlan> {
  if (action.name === action.volume)
    throw new AppError(
      'input.invalid',
      'The new volume needs a different name, because Docker cannot change the options of an existing volume.',
      {
        field: 'name',
      },
    )
  const { name, driver, labels } = action
  const requested: VolumeSpec = { name, driver, labels, options: unmaskSharePassword(action, tools) }
  if (action.copy === true && volumeKind(driver, requested.options) === 'tmpfs')
    throw new AppError(
      'input.invalid',
      'A tmpfs volume loses its files when it is unmounted, so the copy would be lost.',
      {
        field: 'copy',
        hint: 'Migrate without copying the data, or choose a disk or a network share as the target.',
      },
    )
  const usage = await readVolumeUsage(engine, state, action.volume, tools, signal)
  const ids = [...new Set(usage.services.map(({ id }) => id))]
  if (ids.length === 0 && usage.instances.length === 0)
    throw new AppError(
      'engine.notFound',
      `The volume ${action.volume} was not found in any service or on any reachable node.`,
    )
  // The removal is the last step, but a container that no service owns would still be there by then.
  for (const { node, holders } of action.removeOld ? usage.instances : [])
    assertRemovable(
      `${action.volume} on ${node.hostname}`,
      holders.filter((each) => !each.task && !isScratch(each)),
      true,
    )
  if (action.copy === true) assertDataReachable(action, usage)
  const copySources = action.copy === true ? selectCopySources(action, usage, requested) : []
  if (copySources.length > 0 && (action.image ?? '') === '')
    throw new AppError('input.invalid', 'Copying the data requires a helper image with a shell.', {
      field: 'image',
    })
  const unreachable = new Set(usage.unreachable.map(({ node }) => node.id))
  const nodes = [...state.nodes.values()].filter(({ id }) => !unreachable.has(id))
  const target = await checkVolumeName(
    requested,
    { nodes, copiedOn: copySources.map(({ node }) => node) },
    tools,
    signal,
  )
  const warnings =
    copySources.length > 0 && action.allowOverlap !== true
      ? await checkOverlap(action.volume, target, state, tools, signal)
      : []
  const inPlace = usage.instances.filter((each) => compareLocations(each, target) === 'same')
  const copied = new Set([...copySources, ...inPlace].map(getDataKey))
  const uncopied = usage.liveNodes.filter(
    (id) =>
      action.copy === true &&
      !usage.instances.some((each) => each.node.id === id && copied.has(getDataKey(each))),
  )
  const omissions = assessUncopied(action, uncopied, usage, state)
  const raw = ids.length === 0 ? [] : await listRawServices(engine, ids, signal)
  const currentServices = raw.map((each) => ({
    ...normalizeService(each),
    spec: rawService.parse(each).Spec,
  }))
  const isShare = ['nfs', 'cifs'].includes(volumeKind(target.driver, target.options))
  // Backup rules need a node that has the new volume. A network share's volume exists only on nodes that have
  // mounted it, so record the nodes that run the copy.
  const copiedTo =
    isShare && copySources.length > 0 ? { nodeIds: copySources.map(({ node }) => node.id) } : {}
  const services = currentServices.map(({ id, name: service, image, spec }) => {
    const to = withStackLabel(target, spec, action.volume)
    return { id, name: service, image, spec, move: { from: action.volume, to, ...copiedTo } }
  })
  const stackNames = new Set(services.map(({ move }) => move.to.labels[STACK_LABEL]))
  const newVolume = stackNames.size === 1 ? (services[0]?.move.to ?? target) : target
  const gainsLocalData = !isShare && copySources.length > 0
  const existing =
    isShare || gainsLocalData ? null : await readVolumeUsage(engine, state, name, tools, signal)
  const returnsTo = existing?.instances.map(({ node }) => node.id) ?? []
  const running = currentServices
    .filter((each) => !isIdleRunOnce(each))
    .flatMap(({ id, name, mode, data }) =>
      mode.kind === 'replicated' && mode.replicas > 0
        ? [{ id, name, replicas: mode.replicas, gainsLocalData, returnsTo, data }]
        : [],
    )
  if (running.some(({ data }) => localData(data).length === 0))
    assertCanReturn(name, existing?.instances ?? [])
  const isStopping = copySources.length > 0 && action.stopFirst
  const servicesToStop = isStopping ? running : []
  const servicesToPin = isStopping
    ? []
    : running.filter(({ data }) => !isShare || data.localVolumes.some((volume) => volume !== action.volume))
  const keepRunning =
    copySources.length === 0
      ? []
      : currentServices
          .filter(
            ({ id, desired, nextRunAt }) =>
              (desired > 0 || nextRunAt !== undefined) && !servicesToStop.some((stop) => stop.id === id),
          )
          .map(({ name }) => name)
  return {
    usage,
    newVolume,
    services,
    isShare,
    copies: copySources,
    inPlace,
    warnings: [...warnings, ...omissions.warnings],
    dataRisks: omissions.dataRisks,
    stops: servicesToStop,
    servicesToConstrain: servicesToPin,
    keepRunning,
    pins: planPins(action, isShare ? ids.flatMap((id) => state.services.get(id) ?? []) : []),
    rootDatabase: services.find(
      ({ spec }) => databaseStorage(spec)?.mount?.source === action.volume && !hasUser(spec),
    )?.name,
  }
}

function assertCanReturn(name: string, instances: readonly VolumeInstance[]): void {
  if (instances.length === 0 || instances.some(({ node }) => node.availability === 'active')) return
  const hostnames = formatList(instances.map(({ node }) => node.hostname))
  throw new AppError('input.invalid', `${name} exists only on ${hostnames}, where no task can start.`, {
    field: 'name',
    hint: `Activate ${hostnames} first, or choose another name.`,
  })
}

function planPins(
  { volume, unpin = [] }: MigrateAction,
  services: readonly Service[],
): MigrationPlan['pins'] {
  const pinned = services.filter((service) => canUnpin(service, volume))
  const refused = unpin.find((name) => !pinned.some((each) => each.name === name))
  if (refused !== undefined)
    throw new AppError('input.invalid', `This migration cannot unpin ${refused}.`, {
      field: 'unpin',
      hint: 'List only replicated services that are pinned to a node, and whose last local data moves to a share.',
    })
  const { removed = [], kept = [] } = Object.groupBy(pinned, ({ name }) =>
    unpin.includes(name) ? 'removed' : 'kept',
  )
  return { removed, kept }
}

export const isRootUser = (user: string): boolean => /^(?:0|root)?(?::|$)/.test(user)
const hasUser = (spec: RawSpec): boolean => !isRootUser(spec.TaskTemplate.ContainerSpec?.User ?? '')

/** Leaving out a live copy is a risk if no other live copy is copied, or if the migration deletes it. */
function assessUncopied(
  { volume, removeOld }: MigrateAction,
  uncopied: readonly string[],
  { liveNodes, instances, services }: VolumeUsage,
  { nodes }: ClusterState,
): Pick<MigrationPlan, 'warnings' | 'dataRisks'> {
  if (uncopied.length === 0) return { warnings: [], dataRisks: [] }
  const isDeleted =
    removeOld && instances.some((each) => uncopied.includes(each.node.id) && getVolumeLocation(each) === null)
  const text = `The current data of ${volume} on ${nodeNames(uncopied, nodes)} will ${isDeleted ? 'be deleted without a copy' : 'not be copied'}.`
  const isOnlyOld = uncopied.length === liveNodes.length
  if (!isOnlyOld && !isDeleted) return { warnings: [text], dataRisks: [] }
  const detail = isOnlyOld
    ? 'Copy from the node that has the current data.'
    : `Keep ${volume} after the migration.`
  return {
    warnings: [],
    dataRisks: [{ service: services[0]?.name ?? volume, volumes: [volume], text, detail }],
  }
}

/** Throws if a live copy is unreachable, because the service would end up with an empty or old volume. */
function assertDataReachable({ volume, copyFrom }: MigrateAction, usage: VolumeUsage): void {
  if (copyFrom !== undefined) return
  const unreachable = usage.unreachable.find(({ node }) => usage.liveNodes.includes(node.id))
  if (unreachable === undefined) return
  throw new AppError(
    unreachable.error.code,
    `${volume} cannot be copied, because its current data is on an unreachable node (${unreachable.node.hostname}). ${unreachable.error.message}`,
    { hint: unreachable.error.hint, cause: unreachable.error },
  )
}

/**
 * Selects the volumes to copy from. Throws AppError `input.invalid` if the source folder is inside the target folder
 * or vice versa, or if different data from several nodes would be merged into one share.
 */
function selectCopySources(
  { copyFrom: from }: MigrateAction,
  { instances, liveNodes }: VolumeUsage,
  newVolume: VolumeSpec,
): readonly VolumeInstance[] {
  const chosen = instances.filter(
    (each) =>
      (from === undefined || from.includes(each.node.id) || from.includes(each.node.hostname)) &&
      compareLocations(each, newVolume) !== 'same',
  )
  for (const each of chosen) {
    const relation = compareLocations(each, newVolume)
    if (relation === 'apart') continue
    const [old, next] = [shareAddress(each.options) ?? '', shareAddress(newVolume.options) ?? '']
    throw new AppError(
      'input.invalid',
      relation === 'within'
        ? `${next} is inside ${old}, so the folder would be copied into itself.`
        : `${old} is inside ${next}, so copying would duplicate the files.`,
      {
        field: 'copy',
        hint: 'Migrate without copying the data, or choose a share or folder that does not overlap with the old one.',
      },
    )
  }
  if (!['nfs', 'cifs'].includes(volumeKind(newVolume.driver, newVolume.options))) return chosen
  // Nodes that mount the same source share see the same files, so copy from only one of those nodes.
  const sources =
    from === undefined && liveNodes.length > 0
      ? chosen.filter(({ node }) => liveNodes.includes(node.id))
      : chosen
  const data = sources.map(getDataKey)
  const distinct = sources.filter((_, index) => data.indexOf(data[index] ?? '') === index)
  if (distinct.length <= 1) return distinct
  const names = formatList(distinct.map(({ node }) => node.hostname))
  throw new AppError(
    'input.invalid',
    `The volume has different data on ${names}. Copying from more than one node would mix the data on the share.`,
    { field: 'copyFrom', hint: 'Choose the node that has the correct data.' },
  )
}

const getDataKey = (instance: VolumeInstance): string => {
  const isShared = ['nfs', 'cifs'].includes(volumeKind(instance.driver, instance.options))
  return (isShared ? getVolumeLocation(instance) : null) ?? instance.node.id
}

/**
 * Describes the migration to the preflight. Every service restarts: those in `stops` are stopped during the copy,
 * and the others get a rolling update.
 */
export async function proposeMigration(
  { services, stops }: MigrationPlan,
  context: ActionContext,
): Promise<Proposal> {
  const specs = await readServices(
    services.map(({ id }) => id),
    context,
  )
  return {
    services: specs.map((each) => ({
      ...toSpecChange(each),
      restarts: true,
      stopsFirst: stops.some(({ id }) => id === each.ID),
    })),
    managesData: true,
  }
}
