// A finding also disappears if its subject is removed, if a worse finding replaces it, or if its check has not
// run since Swarmdeck started. This module tells those cases from a recovery.
import { assertNever } from '#shared/errors.ts'
import { isBetweenRuns, runsToCompletion, writtenLocalData } from '#shared/model/swarm/service.ts'
import { serviceSeverity } from '#shared/services/serviceSeverity.ts'
import { hasHealthCheck } from '#shared/services/taskExits.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { OOM_REPORT_MS, PRESSURE_RULES } from '../metrics/index.ts'
import type { Recovery } from './observation.ts'
import type { UsageLookup } from './usageLookup.ts'
import { findMissingMount } from '#core/state/health/missingMounts.ts'
import { replaces } from '#shared/swarm/nodeIdentity.ts'
import type { FindingKind } from '#shared/state/findingKinds.ts'

const okIf = (hasEvidence: boolean): Recovery => (hasEvidence ? 'ok' : 'unknown')

/** Call this only if the state is current and has no such finding. */
export function observeRecovery(
  kind: FindingKind,
  subject: string,
  state: ClusterState,
  getUsage: UsageLookup,
  now: number,
): Recovery {
  const node = state.nodes.get(subject)
  const service = state.services.get(subject)
  const isInspected = (nodeId: string): boolean =>
    state.pressures?.some((each) => each.kind === 'inspected' && each.id === nodeId) === true
  // The old entry of a server that has rejoined never becomes ready again.
  const isReplaced =
    node?.state === 'down' &&
    [...state.nodes.values()].some((each) => each.state === 'ready' && replaces(each, node))
  const ofNode = (hasEvidence: boolean): Recovery =>
    node === undefined || isReplaced ? 'removed' : okIf(hasEvidence && node.state === 'ready')
  const ofService = (hasEvidence: boolean): Recovery =>
    service === undefined || service.health === 'stopped' ? 'removed' : okIf(hasEvidence)
  const isBelow = (metric: Parameters<UsageLookup>[1], { raiseAt }: { raiseAt: number }): boolean =>
    (getUsage(subject, metric) ?? Infinity) < raiseAt
  const isComplete = service !== undefined && (service.health === 'complete' || isBetweenRuns(service))
  const isServing =
    isComplete || (service !== undefined && service.running > 0 && serviceSeverity(service) !== 'critical')

  switch (kind) {
    case 'nodeDown':
    case 'nodeLeft':
    case 'managerUnreachable':
      // A down node has no finding only if its server has rejoined as a new node.
      return node?.state === 'down' ? 'ok' : ofNode(true)
    case 'networkBroken':
      return ofNode(!state.brokenRoutes?.some(({ from, to }) => from === subject || to === subject))
    case 'diskFull':
      return ofNode(isBelow('disk', PRESSURE_RULES[kind]))
    case 'memoryFull':
      return ofNode(isBelow('memory', PRESSURE_RULES[kind]))
    case 'clockApart':
    case 'certificateEnds':
      return subject === 'cluster' ? 'ok' : ofNode(isInspected(subject))
    case 'meshMissing':
      if (subject === 'cluster') return okIf([...state.nodes.keys()].some(isInspected))
      // The subject is a cause that the overlay test found.
      return okIf(
        state.overlayTest?.mesh?.every(
          ({ nodeId, cause }) => cause !== subject || !state.nodes.has(nodeId),
        ) === true,
      )
    case 'serviceDown':
      // After a restart of Swarmdeck, a server that stopped early looks like a finished migration.
      return service?.health === 'complete' && hasHealthCheck(service) ? 'removed' : ofService(isServing)
    case 'crashLooping':
    case 'updatePaused':
      return ofService(isServing)
    case 'serviceDegraded':
      return ofService(isComplete || (service?.health === 'running' && !runsToCompletion(service)))
    case 'memoryNearLimit':
      return ofService(isComplete || isBelow('memory', PRESSURE_RULES[kind]))
    case 'throttled':
      return ofService(isComplete || isBelow('throttled', PRESSURE_RULES[kind]))
    case 'outOfMemory':
      // A restart of Swarmdeck forgets the recent kills.
      return ofService(
        isServing && state.link.state === 'connected' && now - Date.parse(state.link.since) >= OOM_REPORT_MS,
      )
    case 'dataNotInVolume':
      return ofService(true)
    case 'oldPassword':
      return ofService(state.oldPasswords !== undefined)
    case 'dataLeft': {
      const recovery = ofService(isServing && state.partial !== true)
      // The finding also ends if the service no longer mounts the data.
      return recovery === 'ok' && service && writtenLocalData(service.data).length === 0
        ? 'removed'
        : recovery
    }
    case 'mountMissing': {
      const recovery = ofNode(state.hasAllShares === true && state.partial !== true)
      const paths = [...(state.dataFacts?.hostPaths.get(subject) ?? [])]
      const isMounted =
        paths.length > 0 &&
        paths.every(
          ([path, info]) =>
            findMissingMount({ path, info, hostname: node?.hostname ?? '' }, state.dataFacts) === null,
        )
      // The finding also ends if the services stop or leave the node.
      return recovery === 'ok' && !isMounted ? 'removed' : recovery
    }
    case 'siteDown':
    case 'siteCertificate':
      return service === undefined ? 'removed' : observeSites(subject, state)
    case 'shareHung':
    case 'shareFull': {
      const shares = state.shares?.filter(({ server }) => server === subject) ?? []
      if (state.hasAllShares !== true) return 'unknown'
      return shares.length === 0 ? 'removed' : okIf(shares.every(({ problem }) => problem === null))
    }
    case 'shareSplit':
      // A node that is down may still have the old volume.
      return okIf(
        state.splitShares !== undefined && [...state.nodes.values()].every((each) => each.state === 'ready'),
      )
    case 'deployIncomplete':
      if (![...state.services.values()].some(({ stack }) => stack === subject)) return 'removed'
      return okIf(
        state.unfinishedDeploys?.some(({ stack, isRunning }) => stack === subject && isRunning) === false,
      )
    // These follow from the cluster state alone, or have no alert.
    case 'quorumLost':
    case 'quorumTight':
    case 'engineBug':
    case 'addressGone':
    case 'hostAccess':
    case 'containerFiles':
    case 'nodeDraining':
    case 'nodeCloned':
    case 'hostnameShared':
    case 'nodeLabels':
    case 'nodePaused':
    case 'rolledBack':
    case 'serviceUpdating':
    case 'versionsApart':
    case 'namesShared':
    case 'notBackedUp':
      return 'ok'
  }
  return assertNever(kind)
}

/** The subject is a site's service, or the proxy in front of it. */
export function observeSites(subject: string, { sites }: Pick<ClusterState, 'sites'>): Recovery {
  if (sites === undefined) return 'unknown'
  const checked = sites.filter(
    ({ serviceId, proxyId, state }) => state !== 'skipped' && (serviceId === subject || proxyId === subject),
  )
  if (checked.length === 0) return 'removed'
  return okIf(
    checked.every(({ serviceId, state }) => state === 'up' || (state === 'down' && serviceId !== subject)),
  )
}

/**
 * Checks a failure that is no longer reported. After a restart, nothing records that a service which was left
 * stopped or paused has resumed. Swarmdeck deletes the failure only if the service resumed or was removed, or
 * if its node was removed. So if the service or node still exists, the service has resumed.
 * @param state null if it is outdated
 */
export function observeResumed(about: string, state: ClusterState | null): Recovery {
  const [kind, id = '', nodeId = ''] = about.split(' ')
  if (kind !== 'stopped' && kind !== 'paused') return 'removed'
  if (state === null) return 'unknown'
  const isResumed =
    kind === 'paused' ? state.nodes.has(nodeId) : (state.services.get(id)?.health ?? 'stopped') !== 'stopped'
  return isResumed ? 'ok' : 'removed'
}
