// Checks changes to services that mount NFS or CIFS volumes.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { locationOf, readUnfinishedMoves, toShareMove } from '#shared/storage/shareLocation.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { ProposedService } from '#core/actions/proposal.ts'
import { listStaleVolumes } from '#core/state/health/shareFindings.ts'
import { isStoppedSpec } from '#core/state/read/stoppedSpec.ts'
import { listShareLocations, toMountFacts } from '#core/state/records/mountsRecord.ts'
import { readCleanMounts, replicaCount, summarizeSpec } from '../../services/index.ts'
import {
  asDataLoss,
  forEachService,
  staysInPlace,
  warning,
  type Check,
  type PreflightProblem,
} from '../check.ts'
import { eligibleNodes, mayRunWhenStarted } from '#shared/swarm/constraintMatch.ts'
import { mountsOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import { isImageConstraint } from '#shared/swarm/imageConstraint.ts'

type ShareUser = Pick<ProposedService, 'name' | 'before' | 'after' | 'replacedVolumes'>

const startsAgain = ({ before, after }: ShareUser): boolean =>
  before !== null && isStoppedSpec(before) && !isStoppedSpec(after)

/** Returns the writable shares for which the change could bring a second location into use. */
export function listMovingShares(service: ShareUser, nodes: readonly SwarmNode[], managesData = false) {
  const { before, after, replacedVolumes = [] } = service
  const mounts = readCleanMounts(after).filter(
    ({ ReadOnly, Source }) => !ReadOnly && !replacedVolumes.includes(Source),
  )
  const locations = listShareLocations(mounts)
  if (locations.size === 0 || before === after) return []
  const allowedBy = (spec: ServiceSpec): SwarmNode[] => {
    const summary = summarizeSpec(spec)
    return nodes.filter((node) => mayRunWhenStarted(summary, node))
  }
  const oldNodes = before === null ? [] : allowedBy(before)
  const allNodes = [...new Set([...oldNodes, ...allowedBy(after)])]
  const gainsNodes = !managesData && (allNodes.length > oldNodes.length || startsAgain(service))
  const current = listShareLocations(before === null ? [] : readCleanMounts(before))
  return mounts.map(toMountFacts).flatMap(({ source: volume, options = {} }) => {
    const [location, live] = [locations.get(volume), current.get(volume)]
    if (location === undefined || (location === live && !gainsNodes)) return []
    return { service: service.name, volume, options, location, live, nodes: allNodes }
  })
}

/** A node that has a volume ignores the options in the spec, and any other node follows them. */
export const checkShareLocation: Check = async (services, facts) => {
  const candidates = services.flatMap((service) =>
    listMovingShares(service, [...facts.nodes.values()], facts.managesData),
  )
  if (candidates.length === 0) return []
  const found = await facts.readVolumes(
    candidates.map(({ volume }) => volume),
    [...new Set(candidates.flatMap(({ nodes }) => nodes.map(({ id }) => id)))],
  )
  const problems = new Map<string, PreflightProblem>()
  for (const { service, volume, options, location, live, nodes } of candidates) {
    // A node that does not respond, as with a dead share, is assumed to have the live service's location.
    const others = nodes
      .flatMap(
        ({ id }) =>
          (found.has(id)
            ? locationOf(found.get(id)?.find(({ name }) => name === volume)?.options ?? {})
            : live) ?? [],
      )
      .filter((each) => each !== location)
    if (others.length === 0) continue
    const problem = warning(
      'plan.shareMoved',
      volume,
      `The data of ${volume} would be split between ${formatList([...new Set(others), location])}.`,
      'Docker keeps the existing volume on each node. Change the volume’s location first, or keep the current one.',
    )
    const detail = `${problem.hint} In a script, use the action volume.relocate.`
    const relocate = toShareMove(volume, options)
    problems.set(
      volume,
      asDataLoss({ ...problem, kind: 'volume', relocate }, { service, volumes: [volume], detail }),
    )
  }
  return [...problems.values()]
}

/** Tests a new share on every node that may run the service, and its other shares on the nodes that it gains. */
export const checkNewShares = forEachService(async (service, facts) => {
  const { id, name, before, after } = service
  const { checkNewMount, signal } = facts
  const shares = listShareLocations(readCleanMounts(after))
  if (!checkNewMount || facts.isPreview || shares.size === 0 || replicaCount(after) === 0) return null
  const allowed = eligibleNodes(facts.nodes.values(), summarizeSpec(after).constraints)
  const warnings: string[] = []
  try {
    for (const { source, options = {} } of readCleanMounts(after).map(toMountFacts)) {
      const isTested = (node: SwarmNode): boolean =>
        before !== null &&
        readCleanMounts(before).some(({ Source }) => Source === source) &&
        mayRunWhenStarted(summarizeSpec(before), node)
      const nodeIds = allowed.flatMap((node) => (isTested(node) ? [] : node.id))
      if (!shares.has(source) || nodeIds.length === 0) continue
      // Only a failed mount is certain to stop the service. It may write as a user that the test does not try.
      const mount = { name: source, options, service: id ?? undefined, nodeIds, readOnly: true }
      const { unusableOn = [], warnings: found } = await checkNewMount(mount, signal)
      if (unusableOn.length === allowed.length && (await facts.readRunningTasks(service)).length > 0)
        throw new AppError('volume.mountFailed', found.join(' '))
      warnings.push(...found)
    }
    return warnings.length === 0 ? null : warning('plan.shareUnusable', name, warnings.join(' '), '')
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'volume.mountFailed') throw error
    const hint = error.hint || 'Check the share’s server and path.'
    const problem = warning(
      'plan.shareUnusable',
      name,
      `The new tasks of ${name} would fail. ${error.message}`,
      hint,
    )
    return { ...problem, harm: { kind: 'outage', code: error.code } }
  }
})

export const checkUnfinishedRelocation = forEachService((service) => {
  const { name, before, after, replacedVolumes = [] } = service
  if (!startsAgain(service)) return null
  const mounted = readCleanMounts(after).flatMap(({ Source }) =>
    replacedVolumes.includes(Source) ? [] : Source,
  )
  const volumes = readUnfinishedMoves(before?.Labels ?? {}, mounted).map((move) => move.name)
  if (volumes.length === 0) return null
  const message = `${name} could write to two locations, because recreating ${formatList(volumes)} has not finished.`
  return asDataLoss(
    warning('plan.shareUnfinished', name, message, 'Finish that change first. Overview lists it.'),
    { volumes },
  )
})

export const checkStaleMount = forEachService(
  ({ id, name, after, restarts, replacedVolumes = [] }, facts) => {
    const { state, isUnattended } = facts
    const service = state.services.get(id ?? '')
    if (service === undefined || !restarts || isStoppedSpec(after)) return null
    // Docker leaks the mount when it fails to populate the volume, which it skips with nocopy.
    const populated = mountsOf(after)
      .filter((mount) => mount.VolumeOptions?.NoCopy !== true)
      .map((mount) => mount.Source)
    const stale = listStaleVolumes(service, state).filter(
      (volume) => !replacedVolumes.includes(volume) && populated.includes(volume),
    )
    if (stale.length === 0) return null
    const problem = warning(
      'plan.shareStale',
      name,
      `The new tasks of ${name} will fail, because the mount of ${formatList(stale)} is stale.`,
      'Remount the volume first. Otherwise, you will have to restart Docker on the node.',
    )
    // The mount may work on another node.
    const isCertain =
      staysInPlace(facts) &&
      !facts.managesStack &&
      isSamePlacement(service.constraints, summarizeSpec(after).constraints)
    return isUnattended || isCertain
      ? { ...problem, harm: { kind: 'outage', code: 'volume.mountFailed' } }
      : problem
  },
)

const isSamePlacement = (...both: (readonly string[])[]): boolean =>
  new Set(both.map((constraints) => constraints.filter((each) => !isImageConstraint(each)).join())).size === 1
