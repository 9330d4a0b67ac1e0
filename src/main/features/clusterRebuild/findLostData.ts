// Finds the services that depend on a lost node, and the backups of their data.
import { AppError } from '#shared/errors.ts'
import { findRestoreCandidates } from '#shared/storage/backup.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { localData, type Service } from '#shared/model/swarm/service.ts'
import { isHostPath } from '#shared/storage/hostPaths.ts'
import { isInBackup } from '#shared/storage/pathCoverage.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { findPinnedNodeReference, isMissingHostPath, nodeBoundSources } from '#shared/swarm/lostNode.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { chooseBackup, type BackupChoice, type StoredBackup } from '../backups/index.ts'
import { isNode, needsManager } from './nodeMapping.ts'
import { findMoveTarget } from '../storage/index.ts'
import { replaces, resolveNode } from '#shared/swarm/nodeIdentity.ts'

export interface LostData {
  /** A volume name or a host path. */
  readonly source: string
  /** The host path, or the folder that the volume binds. It comes from a service's spec, never from a backup. */
  readonly path: string | null
  /** Null if the data has no usable backup. */
  readonly choice: BackupChoice | null
  /** The services that mount `source`, or a path that its backup covers. */
  readonly users: readonly Service[]
}

export interface LostNodeImpact {
  readonly lost: SwarmNode
  readonly services: readonly Service[]
  /** Outer paths come before nested ones. */
  readonly data: readonly LostData[]
  /** The services that may have depended on the node, but are not restored. */
  readonly skipped: ReadonlyArray<{ readonly name: string; readonly reason: string }>
}

type Swarm = Pick<ClusterState, 'nodes' | 'services' | 'dataFacts'>
type BackupFinder = (source: string, service: Service) => StoredBackup[]

/**
 * Throws AppError `input.invalid` if the node is still running, and `engine.notFound` if no service depends on it.
 * @param backups the swarm's backups at all destinations
 * @param chosen the `backups` field of the action
 */
export function findLostData(
  reference: string,
  state: Swarm,
  backups: readonly StoredBackup[],
  chosen?: Readonly<Record<string, string>>,
): LostNodeImpact {
  const newestFirst = backups.toSorted((a, b) => b.createdAt.localeCompare(a.createdAt))
  const findBackups = createBackupFinder(newestFirst, state)
  const lost = findLostNode(reference, state, findBackups)
  const isRemoved = !state.nodes.has(lost.id)
  const ready = [...state.nodes.values()].filter((node) => node.state === 'ready')
  const isStranded = ({ constraints }: Service): boolean =>
    !ready.some((node) => meetsConstraints(node, constraints))
  // A removed node's role and labels are unknown, so only its name can rule out a service.
  const wasAllowed = ({ constraints }: Service): boolean =>
    meetsConstraints(
      lost,
      constraints.filter((each) => !isRemoved || /^\s*node\.(?:id|hostname)\b/i.test(each)),
    )
  const hadData = (service: Service, sources = nodeBoundSources(service.data)): boolean =>
    sources.some(
      (source) =>
        findBackups(source, service).find(({ withoutData }) => !withoutData)?.node === lost.hostname,
    )
  const isReplaced = ready.some((node) => replaces(node, lost))
  const isAffected = (service: Service): boolean => {
    const { mode, constraints, withoutData, data, running, desired } = service
    if (isStranded(service))
      return (
        hadData(service) ||
        findPinnedNodeReference(service) !== undefined ||
        meetsConstraints(lost, constraints)
      )
    if (mode.kind !== 'replicated' || mode.replicas > 1) return false
    if (withoutData.some(({ node }) => node === lost.id)) return true
    if (running < desired) return hadData(service)
    // Backups name only the hostname, so they may be from the node that has replaced the lost one.
    // A service that runs elsewhere has found its read-only paths there.
    return !isReplaced && hadData(service, localData(data))
  }
  const all = [...state.services.values()]
  const { services = [], others = [] } = Object.groupBy(all.filter(wasAllowed), (each) =>
    isAffected(each) ? 'services' : 'others',
  )
  const findSkipReason = (service: Service): string | null => {
    const isOnLost = ({ node }: StoredBackup): boolean => node === lost.hostname
    if (localData(service.data).some((source) => findBackups(source, service).some(isOnLost)))
      return `It also has data on other nodes. To restore the data that it had on ${lost.hostname}, use the Backups page.`
    if (isStranded(service))
      return `No node meets its constraints, but no backup shows that it ran on ${lost.hostname}. Change its constraints.`
    return isMissingHostPath(service)
      ? `It lacks a host path that has no backup from ${lost.hostname}.`
      : null
  }
  const skipped = others.flatMap((service) => {
    const reason = findSkipReason(service)
    return reason === null ? [] : { name: service.name, reason }
  })
  if (services.length === 0) throw nothingToRestoreError(lost, skipped)

  const uses = services.flatMap((service) =>
    nodeBoundSources(service.data).map((source) => {
      // Prefer a backup from the lost node. If the data moved there recently, its backups may all be from
      // another node. Use those only if no service elsewhere can be using the same name, because they could
      // otherwise be backups of other data, or of a new, empty volume.
      const candidates = findBackups(source, service)
      const isOnlyCopy = (): boolean =>
        isStranded(service) &&
        all.every((each) => services.includes(each) || !nodeBoundSources(each.data).includes(source))
      const backup =
        candidates.find(({ node }) => node === lost.hostname) ?? (isOnlyCopy() ? candidates[0] : undefined)
      return { service, backup, source: backup?.kind === 'volume' ? backup.name : source }
    }),
  )
  const data = [...Map.groupBy(uses, ({ source }) => source)].map(([source, group]): LostData => {
    const users = [...new Set(group.map(({ service }) => service))]
    const newest = newestFirst.find((backup) => group.some((use) => use.backup === backup))
    return {
      source,
      path: isHostPath(source)
        ? source
        : (users.map((user) => user.data.boundFolders?.[source]).find(Boolean) ?? null),
      choice: newest === undefined ? null : chooseBackup(newest, newestFirst, { chosen }),
      users,
    }
  })
  const wasManager = isRemoved && services.some(({ constraints }) => constraints.some(needsManager))
  return {
    lost: wasManager ? { ...lost, role: 'manager' } : lost,
    services,
    data: data.sort((a, b) => (a.path?.length ?? 0) - (b.path?.length ?? 0)),
    skipped,
  }
}

/** The returned function lists the usable backups that hold a service's volume or host path, newest first. */
function createBackupFinder(backups: readonly StoredBackup[], state: Swarm): BackupFinder {
  // A share's data is not lost along with the node.
  const local = backups.filter(({ dataId }) => dataId?.startsWith('share:') !== true)
  const usable = [...Map.groupBy(local, ({ dataId }) => dataId).values()].flatMap(findRestoreCandidates)
  const byName = Map.groupBy(usable, ({ name }) => name)
  const byStack = Map.groupBy(state.services.values(), ({ stack, id }) => stack ?? id)
  return (source, service) => {
    const { id, name, stack, database } = service
    // A move takes the earlier backups along, so any that remain with its source node are of the old copy.
    const isOld = ({ node }: StoredBackup): boolean =>
      findPinnedNodeReference(service) !== node &&
      findMoveTarget(service, source, resolveNode(node, state.nodes), state) !== null
    const dumps = database?.dumpedVolume === source ? (byName.get(name) ?? []) : []
    const mounted = (byStack.get(stack ?? id) ?? []).flatMap(({ data }) => nodeBoundSources(data))
    const files = [...new Set(mounted)]
      .flatMap((outer) => byName.get(outer) ?? [])
      .filter((each) => isInBackup(source, each))
    return [
      ...dumps.filter(({ kind }) => kind !== 'volume'),
      ...files.filter((each) => each.kind === 'volume' && !isOld(each)),
    ].sort((a, b) => b.createdAt.localeCompare(a.createdAt))
  }
}

/** If the node has already been removed from the swarm, returns a placeholder node with the state `down`. */
function findLostNode(reference: string, state: Swarm, findBackups: BackupFinder): SwarmNode {
  const { nodes, services, dataFacts } = state
  const matches = [...nodes.values()].filter((node) => isNode(node, reference))
  const former = dataFacts?.formerNodes?.find((node) => isNode(node, reference))
  const [template] = nodes.values()
  const rejoinedId = dataFacts?.rejoined?.get(former?.id ?? '')
  if (rejoinedId !== undefined) return findLostNode(rejoinedId, state, findBackups)
  const lost = nodes.get(former?.id ?? '') ?? matches.find(({ state }) => state !== 'ready')
  if (lost !== undefined) return lost
  if (former !== undefined && template !== undefined) {
    const { id, hostname, labels } = former
    return { ...template, id, hostname, role: 'worker', state: 'down', labels, engineLabels: {} }
  }
  if (matches.length === 0 && template !== undefined) {
    const pinned = [...services.values()].filter(({ constraints }) =>
      constraints.some((each) => each.replaceAll(' ', '') === `node.id==${reference}`),
    )
    const hostnames = new Set([...nodes.values()].map(({ hostname }) => hostname))
    const backups = pinned.flatMap((service) =>
      nodeBoundSources(service.data).flatMap((source) => findBackups(source, service)),
    )
    const hostname = backups.find(({ node }) => !hostnames.has(node))?.node ?? reference
    const id = pinned.length > 0 ? reference : `removed-${reference}`
    return { ...template, id, hostname, role: 'worker', state: 'down', labels: {}, engineLabels: {} }
  }
  throw new AppError('input.invalid', `${matches[0]?.hostname ?? reference} is still running.`, {
    field: 'scope.node',
    hint: 'Move the services and their data to another node instead. A backup would not include the latest changes.',
  })
}

const nothingToRestoreError = ({ hostname }: SwarmNode, skipped: LostNodeImpact['skipped']): AppError =>
  new AppError(
    'engine.notFound',
    `There is nothing to restore, because no service is waiting for ${hostname} or its data.`,
    {
      hint:
        skipped.length === 0
          ? 'To restore a single volume or database, use the Backups page.'
          : `Skipped: ${formatList(
              skipped.map(({ name }) => name),
              12,
            )}. To restore their data, use the Backups page.`,
    },
  )
