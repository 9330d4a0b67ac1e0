// Plans the restore of a lost node. The swarm still has the service specs, so only the data is restored.
import { isApp } from '#shared/apps/appStateLabels.ts'
import { isInSwarmRegistry } from '#shared/apps/swarmRegistry.ts'
import { AppError } from '#shared/errors.ts'
import type { DataRisk } from '#shared/model/data/dataRisk.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { localData, type Service } from '#shared/model/swarm/service.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { nodeBoundSources } from '#shared/swarm/lostNode.ts'
import { constraintsOf, imageOf } from '#shared/services/dockerSpec.ts'
import { consequence, formatList, pluralize } from '#core/actions/previewText.ts'
import type { Step } from '#core/actions/steps.ts'
import { createBatchReader } from '#core/actions/watchServiceUpdate.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { readService, replicasOf } from '#core/state/read/rawService.ts'
import { labelsOf } from '../apps/index.ts'
import { formatBackupAge } from '../backups/index.ts'
import { movedSpec, restartServicesStep, stopServiceStep, usesPath } from '../storage/index.ts'
import { syncStacks } from '../stacks/index.ts'
import { findLostData, type LostNodeImpact } from './findLostData.ts'
import { findUnplaced } from './fitServices.ts'
import { checkDigests } from './missingDigests.ts'
import { moveStep } from './moveServices.ts'
import { mapSpec, pinSpec, placementOf } from './nodeMapping.ts'
import { planLostData } from './planLostData.ts'
import {
  describeList,
  describePlacement,
  isolateFailures,
  type RebuildOptions,
  type RebuildPlan,
  type RebuildSource,
} from './rebuildPlan.ts'
import type { RebuildAction, RebuildContext, RebuildTools } from './rebuildTools.ts'
import { restoreImageStep } from './restoreImages.ts'
import { describeRestores, listBackups, restoreVolumeStep } from './restoreVolumes.ts'
import { checkServiceStep } from './verifyRestoredServices.ts'
import { orNull } from '#core/docker/notFound.ts'

interface Replacement {
  readonly impact: LostNodeImpact
  readonly state: ClusterState
  readonly node: SwarmNode
  readonly options: RebuildOptions
  readonly unreachableDestinations: readonly string[]
}

/** Throws AppError `input.invalid` if the node is still running, and `engine.notFound` if no service depends on it. */
export async function readLostNodeSource(
  reference: string,
  chosen: RebuildAction['backups'],
  context: RebuildContext,
): Promise<RebuildSource> {
  const { tools, signal } = context
  const state = await tools.clusterState(signal)
  const destinations = tools.destinationNames()
  const listings = await Promise.allSettled(destinations.map((name) => listBackups(name, context)))
  const backups = listings
    .flatMap((listing) => (listing.status === 'fulfilled' ? listing.value : []))
    .filter((backup) => tools.storedBackups.isOwn(backup))
  const unreachableDestinations = destinations.filter((_, index) => listings[index]?.status === 'rejected')
  const impact = findLostData(reference, state, backups, chosen)
  const { lost, services, data } = impact
  return {
    nodes: [
      {
        ...lost,
        // The replacement does not get the lost node's labels.
        labels: {},
        needs: services.map(({ constraints }) => constraints),
        data: data.map(({ source, choice }) => choice?.backup.name ?? source),
      },
    ],
    missingSecrets: [],
    choices: data.flatMap(({ choice }) => choice ?? []),
    plan: async ([pair], options) => {
      if (pair === undefined) throw new AppError('internal', 'The lost node has no replacement.')
      const replacement = { impact, state, node: pair.to, options, unreachableDestinations }
      const plan = { ...replacement, ...(await planMoves(replacement, context)) }
      await syncStacks(
        tools.stacks.history,
        tools.connection.id,
        services.map(({ stack }) => stack),
        signal,
      )
      const failed = new Set<string>()
      return { ...describeMoves(plan, tools), failed, steps: createSteps(plan, failed, tools) }
    },
  }
}

/** Throws AppError `input.invalid` if none of the services can move to the node. */
async function planMoves({ impact, state, node, options }: Replacement, context: RebuildContext) {
  const { lost } = impact
  const nodes = new Map(state.nodes).set(lost.id, lost)
  const specs = await Promise.all(
    impact.services
      .toSorted((a, b) => Number(b.database !== undefined) - Number(a.database !== undefined))
      .map(async (service) => {
        // The service may have been removed while the backups were listed.
        const raw = await orNull(readService(context.engine, service.id, context.signal))
        if (raw === null) return []
        const { Spec: before } = raw
        return {
          service,
          before,
          pinned: pinSpec(mapSpec(before, [{ from: lost, to: node }]), [node], nodes),
        }
      }),
  )
  const candidates = specs.flat()
  if (candidates.length === 0)
    throw new AppError(
      'engine.notFound',
      `There is nothing to restore, because the services of ${lost.hostname} were removed.`,
    )
  const images = await checkDigests(
    candidates.map(({ before }) => before),
    options,
    context,
  )
  const blocked = new Map<string, string>()
  // A service that stays behind can block others, because it keeps using its host paths. So plan again without it.
  for (;;) {
    const movable = candidates.filter(({ service }) => !blocked.has(service.name))
    if (movable.length === 0)
      throw new AppError(
        'input.invalid',
        `${formatList([...blocked.keys()], 12)} cannot be restored on ${node.hostname}.`,
        {
          field: 'nodes',
          hint: [...new Set(blocked.values())].join(' '),
        },
      )
    const { restores, risks, obstacles } = await planLostData(
      impact,
      movable.map(({ service }) => service),
      node,
      context,
    )
    const unplaced = findUnplaced(
      movable.map(({ pinned }) => images.apply(pinned)),
      { ...state, nodes: new Map([[node.id, node]]) },
    )
    for (const [name, { placed, reason }] of unplaced)
      if (placed === 0) obstacles.set(name, `${reason}. Choose another node.`)
    for (const [name, reason] of obstacles) if (!blocked.has(name)) blocked.set(name, reason)
    if (movable.some(({ service }) => blocked.has(service.name))) continue
    const moves = movable.map(({ service, before, pinned }) => {
      const { id, name } = service
      const own = restores.filter(({ services }) => services.includes(name))
      const after = own
        .filter(({ hostPath }) => hostPath === undefined)
        .reduce(
          (spec, { from, volume }) =>
            movedSpec(spec, { from, to: { name: volume, driver: 'local', options: {}, labels: {} } }),
          images.apply(pinned),
        )
      const replicas = replicasOf(before) ?? 0
      // A host path cannot get a new name, so a service that may already run on the node must stop for the swap.
      const isStopped =
        replicas > 0 &&
        meetsConstraints(node, service.constraints) &&
        restores.some(({ hostPath }) => hostPath !== undefined && mountsPath(service, hostPath.path))
      return { id, name, service, before, after, restores: own, replicas, isStopped }
    })
    const skipped = [...[...blocked].map(([name, reason]) => ({ name, reason })), ...impact.skipped]
    return { moves, restores, risks, images, unplaced, skipped }
  }
}

type MovePlan = Replacement & Awaited<ReturnType<typeof planMoves>>

const mountsPath = ({ data }: Service, path: string): boolean =>
  nodeBoundSources(data).some((source) =>
    usesPath(path, { path: data.boundFolders?.[source] ?? source, readOnly: !data.written.includes(source) }),
  )

function createSteps({ moves, restores, node }: MovePlan, failed: Set<string>, tools: RebuildTools): Step[] {
  const isolate = isolateFailures(failed)
  const specs = new Map(moves.map(({ name, after }) => [name, after]))
  const moved = new Set<string>()
  const read = createBatchReader()
  const stopped = moves.filter(({ isStopped }) => isStopped)
  const { volumes = [], paths = [] } = Object.groupBy(restores, ({ hostPath }) =>
    hostPath ? 'paths' : 'volumes',
  )
  const restoreSteps = (all: typeof restores): Step[] =>
    all.map((restore) => {
      const services = restore.services.filter((name) => specs.has(name))
      return isolate(services, restoreVolumeStep({ ...restore, services }, specs, tools))
    })
  return [
    ...moves
      .filter(
        ({ after }) =>
          isApp(labelsOf(after)) &&
          (isInSwarmRegistry(imageOf(after)) || !meetsConstraints(node, constraintsOf(after))),
      )
      .map(({ name, after }) =>
        isolate([name], restoreImageStep({ spec: after, archive: null, nodes: [] }, specs, tools)),
      ),
    ...restoreSteps(volumes),
    ...stopped.map((move) => isolate([move.name], stopServiceStep(move, tools.replicaJournal))),
    ...restoreSteps(paths),
    ...moves.map((move) => isolate([move.name], moveStep(move, { specs, moved }, tools))),
    ...(stopped.length === 0 ? [] : [restartServicesStep(stopped, tools.replicaJournal)]),
    ...moves.map((move) =>
      isolate([move.name], checkServiceStep({ ...move, logins: [], isBlocking: false, read }, tools)),
    ),
  ]
}

function describeMoves(plan: MovePlan, tools: RebuildTools): Omit<RebuildPlan, 'steps' | 'failed'> {
  const { node, moves, restores, skipped, images } = plan
  const { hostname } = plan.impact.lost
  const namesOf = (all: ReadonlyArray<{ readonly name: string }>): string[] => all.map(({ name }) => name)
  const findPaths = (matches: (restore: (typeof restores)[number]) => unknown): string[] =>
    restores.filter(matches).flatMap(({ hostPath }) => hostPath?.path ?? [])
  const pathCount = restores.filter(({ hostPath }) => hostPath !== undefined).length
  const restored = [
    pluralize(moves.length, 'service'),
    pluralize(restores.length - pathCount, 'volume'),
    ...(pathCount === 0 ? [] : [pluralize(pathCount, 'host path')]),
  ]
  const [oldest] = restores.map(({ backup }) => backup.createdAt).toSorted()
  const age =
    oldest === undefined
      ? ''
      : ` ${restores.length === 1 ? 'The backup' : 'The oldest of these backups'} is ${formatBackupAge(oldest)} old.`
  return {
    title: `Restore everything from ${hostname}?`,
    intro: `The newest backups of ${hostname} will be restored to ${node.hostname}, and the services will start there.${age}`,
    result: `Restored ${formatList(restored)} on ${node.hostname}${skipped.length === 0 ? '' : `; skipped ${formatList(namesOf(skipped), 12)}`}`,
    risks: [...plan.risks, ...moves.flatMap(({ service }) => findLaterWrites(service, plan))],
    offers: { dropConstraints: [], useCurrentImages: images.services },
    consequences: [
      ...[...Map.groupBy(skipped, ({ reason }) => reason)].map(([reason, all]) =>
        consequence('warn', `${formatList(namesOf(all), 12)} will be skipped.`, reason),
      ),
      ...[...plan.unplaced].map(([name, { summary, reason }]) =>
        consequence('bad', `${name} will move, but ${summary}.`, `${reason}.`),
      ),
      ...images.notes,
      ...describeList(
        'ok',
        `Services that will move to ${node.hostname}`,
        namesOf(moves),
        'Stack files and backup rules in Swarmdeck will be updated.',
      ),
      ...describeRestores(restores, tools),
      ...describeList(
        'busy',
        'Services that will stop while their host paths are restored',
        namesOf(moves.filter(({ isStopped }) => isStopped)),
      ),
      ...describeList(
        'busy',
        `Existing content on ${node.hostname} will be set aside`,
        findPaths(({ isOccupied, onlyIfEmpty }) => isOccupied === true && onlyIfEmpty !== true),
        'It moves to a hidden folder, which the restore’s steps name.',
      ),
      ...describeList(
        'warn',
        `Read-only paths that ${node.hostname} already has will keep their content`,
        findPaths(({ onlyIfEmpty }) => onlyIfEmpty),
      ),
      consequence(
        'warn',
        'Changes made after the backups will not be restored.',
        node.hostname === hostname ? '' : `If ${hostname} comes back, those changes will still be there.`,
      ),
      ...describeList(
        'warn',
        'Backup destinations that cannot be read',
        plan.unreachableDestinations,
        'These destinations may have newer backups.',
      ),
      ...describeExternalFiles(plan, tools),
      ...moves.flatMap(({ before, after }) => describePlacement(before, after)),
    ],
  }
}

/** Lists the changes that the user must make in the stack files of the Docker CLI, and in files in Git. */
function describeExternalFiles({ moves, state }: MovePlan, tools: RebuildTools): Consequence[] {
  return [...Map.groupBy(moves, ({ service }) => service.stack)].flatMap(([stack, all]) => {
    if (stack === null) return []
    const [newest] = tools.stacks.revisions.list(state.info?.swarmId ?? '', stack)
    if (newest !== undefined && newest.revision.git === undefined) return []
    const renamed = all.flatMap(({ restores }) => restores).filter(({ from, volume }) => from !== volume)
    const pinned = all.filter(({ before, after }) => placementOf(before).join() !== placementOf(after).join())
    const changes = [
      ...new Set(renamed.map(({ from, volume }) => `set “name: ${volume}” on the volume ${from}`)),
      ...pinned.map(({ name }) => `copy the new constraints of ${name}`),
    ]
    return changes.length === 0
      ? []
      : consequence(
          'warn',
          `Update the stack file of ${stack}, or its next deploy will undo the restore.`,
          `In the file, ${formatList(changes, changes.length)}.`,
        )
  })
}

function findLaterWrites({ name, data, constraints }: Service, { state }: MovePlan): DataRisk[] {
  const volumes = localData(data)
  const canRun = [...state.nodes.values()].some(
    (each) => each.state === 'ready' && meetsConstraints(each, constraints),
  )
  return canRun && volumes.length > 0
    ? [
        {
          service: name,
          volumes,
          text: `${name} may have written data on another node since the backup.`,
          detail: 'That data will stay on the other node, but the service will no longer use it.',
        },
      ]
    : []
}
