// Plans a volume migration: which data to copy, and which services to stop and move. Read-only.
import { AppError } from '../../../shared/errors.ts'
import type { ActionOf } from '../../../shared/actions/index.ts'
import { shareAddress, volumeKind } from '../../../shared/storage/shareOptions.ts'
import { stackLabel } from '../../../shared/access/stackParts.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { rawService, type RawSpec } from '../../core/state/read/rawService.ts'
import { rawServices } from '../../core/state/read/rawServices.ts'
import { normalizeService } from '../../core/state/records/serviceRecord.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { listed } from '../../core/actions/consequence.ts'
import { withStackLabel } from './mountVolume.ts'
import type { VolumeMove } from './moveService.ts'
import { realOptions } from './realOptions.ts'
import { placedTo, placeOf } from './sharePlace.ts'
import { volumeScene, type HeldVolume, type VolumeScene } from './storageScene.ts'
import type { StoppedService } from './stopServices.ts'
import { refuseTaken } from './takenName.ts'
import type { VolumeWish } from './volumeVerbs.ts'

export type MigrateAction = ActionOf<'volume.migrate'>

export interface MigrationPlan {
  readonly scene: VolumeScene
  /** Contains the unmasked password, if any. */
  readonly wish: VolumeWish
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
  readonly copies: readonly HeldVolume[]
  /** Volumes that point to the same files as the new volume, and so need no copy. */
  readonly inPlace: readonly HeldVolume[]
  /** Replicated services that are stopped for the copy, with their replicas. */
  readonly stops: readonly StoppedService[]
  /** Replicated services that keep running, and must be held on the nodes that have their data. */
  readonly holds: readonly StoppedService[]
  /** Services that keep running during the copy. */
  readonly goOn: readonly string[]
}

/**
 * Errors: `engine.notFound` if the volume neither exists nor is mounted. `input.invalid` if a copy would mix data
 * or has no image, if the new name is taken, or if a required password is not stored.
 */
export async function migrationPlan(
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
  const asked: VolumeWish = { name, driver, labels, options: realOptions(action, tools) }
  if (action.copy === true && volumeKind(driver, asked.options) === 'tmpfs')
    throw new AppError(
      'input.invalid',
      'A tmpfs volume loses its files when it is unmounted, so the copy would be lost.',
      {
        field: 'copy',
        hint: 'Migrate without copying, or choose a disk or a share.',
      },
    )
  const scene = await volumeScene(engine, state, action.volume, tools, signal)
  const ids = [...new Set(scene.services.map(({ id }) => id))]
  if (ids.length === 0 && scene.held.length === 0)
    throw new AppError('engine.notFound', `No service mounts ${action.volume} and no reachable node has it.`)
  if (action.copy === true) refuseUnreachableData(action, scene, state)
  const copies = action.copy === true ? copiesOf(action, scene.held, asked) : []
  if (copies.length > 0 && (action.image ?? '') === '')
    throw new AppError('input.invalid', 'Copying needs an image with a shell.', { field: 'image' })
  const lost = new Set(scene.unreached.map(({ node }) => node.id))
  const nodes = [...state.nodes.values()].filter(({ id }) => !lost.has(id))
  const target = await refuseTaken(asked, { nodes, copiedOn: copies.map(({ node }) => node) }, tools, signal)
  const inPlace = scene.held.filter((each) => placedTo(each, target) === 'same')
  const raw = ids.length === 0 ? [] : await rawServices(engine, ids, signal)
  const known = raw.map((each) => ({ ...normalizeService(each), spec: rawService.parse(each).Spec }))
  const isShare = ['nfs', 'cifs'].includes(volumeKind(target.driver, target.options))
  // A share's volume exists only on the nodes that have mounted it.
  const copiedTo = isShare && copies.length > 0 ? { nodeIds: copies.map(({ node }) => node.id) } : {}
  const services = known.map(({ id, name: service, image, spec }) => {
    const to = withStackLabel(target, spec, action.volume)
    return { id, name: service, image, spec, move: { from: action.volume, to, ...copiedTo } }
  })
  const owners = new Set(services.map(({ move }) => move.to.labels[stackLabel]))
  const wish = owners.size === 1 ? (services[0]?.move.to ?? target) : target
  const gainsLocalData = !isShare && copies.length > 0
  const running = known.flatMap(({ id, name, mode, data }) =>
    mode.kind === 'replicated' && mode.replicas > 0
      ? [{ id, name, replicas: mode.replicas, gainsLocalData, data }]
      : [],
  )
  const isStopping = copies.length > 0 && action.stopFirst
  const stops = isStopping ? running : []
  const holds = isStopping
    ? []
    : running.filter(({ data }) => !isShare || data.localVolumes.some((volume) => volume !== action.volume))
  const goOn =
    copies.length === 0
      ? []
      : known
          .filter(({ id, desired }) => desired > 0 && !stops.some((stop) => stop.id === id))
          .map(({ name }) => name)
  return { scene, wish, services, isShare, copies, inPlace, stops, holds, goOn }
}

/** A service whose data is on a node that cannot be reached would continue with an empty volume. */
function refuseUnreachableData(
  { volume, copyFrom }: MigrateAction,
  { services, unreached }: VolumeScene,
  { tasks }: ClusterState,
): void {
  const local = new Set(services.flatMap(({ id, options }) => (shareAddress(options) === null ? id : [])))
  if (unreached.length === 0 || copyFrom !== undefined) return
  const usedNodes = new Set(
    [...tasks.values()].flatMap(({ serviceId, nodeId, desiredState }) =>
      local.has(serviceId) && desiredState === 'running' ? [nodeId] : [],
    ),
  )
  const lost = unreached.find(({ node }) => usedNodes.has(node.id))
  if (lost === undefined) return
  throw new AppError(
    lost.error.code,
    `${volume} is in use on ${lost.node.hostname} and cannot be copied from there. ${lost.error.message}`,
    { hint: lost.error.hint, cause: lost.error },
  )
}

/** Errors: `input.invalid` if source and target are nested, or if different data would be merged into one share. */
function copiesOf(
  { copyFrom: from }: MigrateAction,
  held: readonly HeldVolume[],
  wish: VolumeWish,
): readonly HeldVolume[] {
  const chosen = held.filter(
    (each) =>
      (from === undefined || from.includes(each.node.id) || from.includes(each.node.hostname)) &&
      placedTo(each, wish) !== 'same',
  )
  for (const each of chosen) {
    const lies = placedTo(each, wish)
    if (lies === 'apart') continue
    const [old, next] = [shareAddress(each.options) ?? '', shareAddress(wish.options) ?? '']
    throw new AppError(
      'input.invalid',
      lies === 'within'
        ? `${next} is inside ${old}, so the folder would be copied into itself.`
        : `${old} is inside ${next}, so copying would duplicate the files.`,
      {
        field: 'copy',
        hint: 'Migrate without copying, or choose a share or folder that does not overlap with the old one.',
      },
    )
  }
  if (!['nfs', 'cifs'].includes(volumeKind(wish.driver, wish.options))) return chosen
  // Nodes that mount the same share see the same files, so only one of them needs to copy.
  const data = chosen.map(dataOf)
  const apart = chosen.filter((_, index) => data.indexOf(data[index] ?? '') === index)
  if (apart.length <= 1) return apart
  const names = listed(apart.map(({ node }) => node.hostname))
  throw new AppError(
    'input.invalid',
    `${names} have different data, which would be mixed together on the share.`,
    { field: 'copyFrom', hint: 'Choose the node that has the correct data.' },
  )
}

const dataOf = (held: HeldVolume): string => {
  const isShared = ['nfs', 'cifs'].includes(volumeKind(held.driver, held.options))
  return (isShared ? placeOf(held) : null) ?? held.node.id
}
