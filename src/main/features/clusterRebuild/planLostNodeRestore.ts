// Plans the restore of a lost node. The swarm still has the service specs, so only the data is restored.
import { isApp } from '../../../shared/apps/appStateLabels.ts'
import { isInSwarmRegistry } from '../../../shared/apps/swarmRegistry.ts'
import { AppError } from '../../../shared/errors.ts'
import { isUsable } from '../../../shared/model/backup.ts'
import type { DataRisk } from '../../../shared/model/dataRisk.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Service } from '../../../shared/model/service.ts'
import { meetsConstraints } from '../../../shared/swarm/constraintMatch.ts'
import { consequence, formatList, pluralize } from '../../core/actions/previewText.ts'
import { createBatchReader } from '../../core/actions/watchServiceUpdate.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { imageOf, readService } from '../../core/state/read/rawService.ts'
import { labelsOf } from '../apps/index.ts'
import { findSizeDrops, type StoredBackup } from '../backups/index.ts'
import { constraintsOf, movedSpec } from '../storage/index.ts'
import { checkServiceStep } from './verifyRestoredServices.ts'
import { moveStep, type VolumeReplacement } from './moveServices.ts'
import { isNode, mapSpec, pinSpec } from './nodeMapping.ts'
import {
  describeList,
  describePlacement,
  isolateFailures,
  type RebuildPlan,
  type RebuildSource,
} from './rebuildPlan.ts'
import type { RebuildContext } from './rebuildTools.ts'
import { restoreImageStep } from './restoreImages.ts'
import { describeRestores, listBackups, readVolumeState, restoreVolumeStep } from './restoreVolumes.ts'

interface LostNodeImpact {
  readonly lost: SwarmNode
  readonly state: ClusterState
  readonly services: readonly Service[]
  /**
   * Maps each local volume of the affected services to the backup to restore. A volume without a usable
   * backup maps to undefined.
   */
  readonly volumes: ReadonlyMap<string, StoredBackup | undefined>
  /**
   * Services that have backups from the lost node, but are skipped because they also have data on other
   * nodes.
   */
  readonly skipped: readonly string[]
  readonly unreachableDestinations: readonly string[]
}

/** Throws AppError `input.invalid` if the node is still running, and `engine.notFound` if no service depends on it. */
export async function readLostNodeSource(reference: string, context: RebuildContext): Promise<RebuildSource> {
  const { tools, signal } = context
  const state = await tools.clusterState(signal)
  const destinations = tools.destinationNames()
  const listings = await Promise.allSettled(destinations.map((name) => listBackups(name, context)))
  const backups = listings
    .flatMap((listing) => (listing.status === 'fulfilled' ? listing.value : []))
    .filter((backup) => tools.copies.isOwn(backup) && isUsable(backup))
    // Ignore backups of network shares, because a share's data is not lost along with the node.
    .filter(({ dataId }) => dataId?.startsWith('share:') !== true)
    .sort((a, b) => b.createdAt.localeCompare(a.createdAt))
  const findBackups = (volume: string, users: readonly Service[]): StoredBackup[] =>
    backups.filter(({ kind, name }) =>
      kind === 'volume'
        ? name === volume
        : users.some((user) => user.name === name && user.database?.dumpedVolume === volume),
    )
  const lost = findLostNode(reference, state, (service) =>
    service.data.localVolumes.flatMap((volume) => findBackups(volume, [service])),
  )
  const hadData = (service: Service): boolean =>
    service.data.localVolumes.some((volume) => findBackups(volume, [service])[0]?.node === lost.hostname)
  const ready = [...state.nodes.values()].filter((node) => node.state === 'ready')
  const isStranded = ({ constraints }: Service): boolean =>
    !ready.some((node) => meetsConstraints(node, constraints))
  const isAffected = (service: Service): boolean => {
    const { mode, constraints, withoutData, data } = service
    const wasAllowed = meetsConstraints(lost, constraints)
    // If the lost node was removed from the swarm, its labels and ID are gone, so the service's constraints
    // cannot be checked. In that case, use the backups to tell whether the service ran on that node.
    if (isStranded(service)) return wasAllowed || (!state.nodes.has(lost.id) && hadData(service))
    if (!wasAllowed || mode.kind !== 'replicated' || mode.replicas > 1 || data.localVolumes.length === 0)
      return false
    return withoutData.some(({ node }) => node === lost.id) || hadData(service)
  }
  const { affected: services = [], other = [] } = Object.groupBy(state.services.values(), (each) =>
    isAffected(each) ? 'affected' : 'other',
  )
  if (services.length === 0)
    throw new AppError(
      'engine.notFound',
      `There is nothing to restore, because no service is waiting for ${lost.hostname} or its data.`,
      {
        hint: 'To restore a single volume or database, use the Backups page.',
      },
    )
  const volumes = new Map(
    services.flatMap((service) =>
      service.data.localVolumes.map((volume) => {
        // Prefer a backup from the lost node. If the volume moved there recently, its backups may all be from
        // another node. Use those only if no service elsewhere can be using the volume name, because they
        // could otherwise be backups of a new, empty volume.
        const candidates = findBackups(volume, services)
        const isOnlyCopy =
          isStranded(service) && !other.some(({ data }) => data.localVolumes.includes(volume))
        return [
          volume,
          candidates.find(({ node }) => node === lost.hostname) ?? (isOnlyCopy ? candidates[0] : undefined),
        ] as const
      }),
    ),
  )
  const skipped = other
    .filter(
      (service) =>
        meetsConstraints(lost, service.constraints) &&
        service.data.localVolumes.some((volume) =>
          findBackups(volume, [service]).some(({ node }) => node === lost.hostname),
        ),
    )
    .map(({ name }) => name)
  const unreachableDestinations = destinations.filter((_, index) => listings[index]?.status === 'rejected')
  const impact = { lost, state, services, volumes, skipped, unreachableDestinations }
  return {
    nodes: [{ ...lost, data: [...volumes].map(([volume, backup]) => backup?.name ?? volume) }],
    missingSecrets: [],
    plan: ([pair]) => {
      if (pair === undefined) throw new AppError('internal', 'The lost node has no replacement.')
      return planReplacement(impact, pair.to, context)
    },
  }
}

/** If the node has already been removed from the swarm, returns a placeholder node with the state `down`. */
function findLostNode(
  reference: string,
  { nodes, services }: ClusterState,
  backupsOf: (service: Service) => StoredBackup[],
): SwarmNode {
  const matches = [...nodes.values()].filter((node) => isNode(node, reference))
  const lost = matches.find(({ state }) => state !== 'ready')
  if (lost !== undefined) return lost
  const [template] = nodes.values()
  if (matches.length === 0 && template !== undefined) {
    const pinned = [...services.values()].filter(({ constraints }) =>
      constraints.some((each) => each.replaceAll(' ', '') === `node.id==${reference}`),
    )
    const hostnames = new Set([...nodes.values()].map(({ hostname }) => hostname))
    const hostname = pinned.flatMap(backupsOf).find(({ node }) => !hostnames.has(node))?.node ?? reference
    const id = pinned.length > 0 ? reference : `removed-${reference}`
    return { ...template, id, hostname, role: 'worker', state: 'down', labels: {}, engineLabels: {} }
  }
  throw new AppError('input.invalid', `${matches[0]?.hostname ?? reference} is still running.`, {
    field: 'scope.node',
    hint: 'Move the services and their data to another node instead. A backup would not include the latest changes.',
  })
}

async function planReplacement(
  impact: LostNodeImpact,
  node: SwarmNode,
  context: RebuildContext,
): Promise<RebuildPlan> {
  const { lost, state } = impact
  const { engine, tools, signal } = context
  const restores: VolumeReplacement[] = []
  for (const [from, backup] of impact.volumes) {
    if (backup === undefined) continue
    const users = impact.services.filter(({ data }) => data.localVolumes.includes(from))
    // Restore under a new volume name if a service can already run on the target node. With the original
    // name, that service could start and mount the half-restored volume.
    const isNameFree = !users.some(({ constraints }) => meetsConstraints(node, constraints))
    const wasRenamed =
      (await readVolumeState({ node, volume: `${from}-restored`, backup }, context)) === 'restored'
    for (let attempt = isNameFree && !wasRenamed ? 0 : 1; ; attempt += 1) {
      const volume = [from, `${from}-restored`][attempt] ?? `${from}-restored-${attempt}`
      if (!['absent', 'restored'].includes(await readVolumeState({ node, volume, backup }, context))) continue
      const stack = users[0]?.stack
      const labels = backup.volume?.labels ?? (stack ? { 'com.docker.stack.namespace': stack } : {})
      restores.push({ from, backup, node, volume, labels, services: users.map(({ name }) => name) })
      break
    }
  }
  const nodes = new Map(state.nodes).set(lost.id, lost)
  const moves = await Promise.all(
    impact.services
      .toSorted((a, b) => Number(b.database !== undefined) - Number(a.database !== undefined))
      .map(async ({ id, name }) => {
        const { Spec: before } = await readService(engine, id, signal)
        const serviceRestores = restores.filter(({ services }) => services.includes(name))
        const after = serviceRestores.reduce(
          (spec, { from, volume }) =>
            movedSpec(spec, { from, to: { name: volume, driver: 'local', options: {}, labels: {} } }),
          pinSpec(mapSpec(before, [{ from: lost, to: node }]), [node], nodes),
        )
        return { id, name, before, after, restores: serviceRestores }
      }),
  )
  const failed = new Set<string>()
  const isolate = isolateFailures(failed)
  const specs = new Map(moves.map(({ name, after }) => [name, after]))
  const moved = new Set<string>()
  const read = createBatchReader()
  return {
    title: `Restore everything from ${lost.hostname}?`,
    intro: `The newest backups of ${lost.hostname} will be restored to ${node.hostname}, and the services will start there.`,
    result: `Restored ${pluralize(moves.length, 'service')} and ${pluralize(restores.length, 'volume')} on ${node.hostname}`,
    failed,
    offers: undefined,
    risks: [
      ...impact.services.flatMap((service) => findRisks(service, impact, node)),
      ...restores
        .filter(({ backup }) =>
          findSizeDrops(tools.copies.seriesOf(backup)).some(
            ({ full, small }) => small.createdAt <= backup.createdAt && backup.bytes < full.bytes,
          ),
        )
        .map(({ backup, from, services }) => ({
          service: services[0] ?? from,
          volumes: [from],
          text: `The newest backup of ${backup.name} is empty or much smaller than an earlier backup.`,
          detail: 'To use the earlier backup, restore it on the Backups page first.',
        })),
    ],
    consequences: [
      ...describeList(
        'ok',
        `Services that will move to ${node.hostname}`,
        [...specs.keys()],
        'Stack files and backup rules in Swarmdeck will be updated.',
      ),
      ...describeRestores(restores, tools),
      consequence(
        'warn',
        'Changes made after the backups will not be restored.',
        `If ${lost.hostname} comes back, those changes will still be in its volumes.`,
      ),
      ...describeList(
        'warn',
        'Backup destinations that cannot be read',
        impact.unreachableDestinations,
        'These destinations may have newer backups.',
      ),
      ...describeList(
        'warn',
        'Services that have data on other nodes will be skipped',
        impact.skipped,
        `To restore the data they stored on ${lost.hostname}, use the Backups page.`,
      ),
      ...moves.flatMap(({ before, after }) => describePlacement(before, after)),
    ],
    steps: [
      ...moves
        .filter(
          ({ after }) =>
            isApp(labelsOf(after)) &&
            (isInSwarmRegistry(imageOf(after)) || !meetsConstraints(node, constraintsOf(after))),
        )
        .map(({ name, after }) =>
          isolate([name], restoreImageStep({ spec: after, archive: null, nodes: [] }, specs, tools)),
        ),
      ...restores.map((restore) => isolate(restore.services, restoreVolumeStep(restore, specs, tools))),
      ...moves.map((move) => isolate([move.name], moveStep(move, { specs, moved }, tools))),
      ...moves.map((move) =>
        isolate([move.name], checkServiceStep({ ...move, logins: [], isBlocking: false, read }, tools)),
      ),
    ],
  }
}

function findRisks(
  { name, data, constraints }: Service,
  { state, volumes }: LostNodeImpact,
  node: SwarmNode,
): DataRisk[] {
  const risks: DataRisk[] = []
  const unsaved = [
    ...data.localVolumes.filter((volume) => volumes.get(volume) === undefined),
    ...data.hostPaths,
  ]
  if (unsaved.length > 0)
    risks.push({
      service: name,
      volumes: unsaved,
      text: `${name} will start on ${node.hostname} without the data in ${formatList(unsaved)}.`,
      detail: 'This swarm has no usable backup of that data.',
    })
  if ([...state.nodes.values()].some((each) => each.state === 'ready' && meetsConstraints(each, constraints)))
    risks.push({
      service: name,
      volumes: data.localVolumes,
      text: `${name} may have written data on another node since the backup.`,
      detail: 'That data will stay on the other node, but the service will no longer use it.',
    })
  return risks
}
