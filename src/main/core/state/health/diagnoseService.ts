// Uses the rest of the cluster to find why a service is unhealthy, and the action that fixes it.
import { action as actionSchema } from '#shared/actions/index.ts'
import { MISSING_IMAGE_REMEDY } from '#shared/apps/missingImage.ts'
import { isUpdateInProgress, type Service } from '#shared/model/swarm/service.ts'
import { describeFullNetwork, isAttached } from '#shared/network/fullNetworks.ts'
import { explainPlacement } from '#shared/state/explainPlacement.ts'
import { loadsOf } from '#shared/swarm/placement.ts'
import { memoize } from '#shared/util/memoize.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import type { ClusterState } from '../clusterState.ts'
import type { HealthFinding } from './finding.ts'
import { isLoginDenied, parseMountFailure } from './mountFailure.ts'
import { describePressure } from './resourcePressure.ts'
import { listStaleVolumes, offerRemount } from './shareFindings.ts'
import { isNodeFault, lacksBuiltImage } from './taskFailure.ts'

type Diagnosis = Partial<Pick<HealthFinding, 'because' | 'remedy' | 'action' | 'volume'>>

/** Health is computed for every snapshot. In a larger swarm, only a service's page explains its placement. */
const MAX_PLACEMENT_TASKS = 10_000
const MAX_PLACEMENT_NODES = 250

/** @param mayScan false skips the diagnoses that go through all nodes or services */
export function diagnoseService(service: Service, state: ClusterState, mayScan: boolean): Diagnosis {
  const { name, image, reason } = service
  // Neither a restart nor a rollback brings the image back.
  if (reason === null || lacksBuiltImage({ image, error: reason.taskError ?? reason.engine })) return {}
  const stale = listStaleVolumes(service, state)
  if (stale.length > 0 && reason.lacks === undefined) return offerRemount(stale)
  if (reason.lacks === 'node') return mayScan ? diagnosePlacement(service, state) : {}
  if (reason.lacks === 'address')
    return mayScan ? diagnoseAddresses(service, state.services, state.networks, state.nodes) : {}
  if (reason.lacks === 'credentials')
    return {
      action: {
        label: 'Send registry credentials',
        action: { kind: 'service.image', service: name, image, withRegistryAuth: true },
      },
    }
  const error = reason.taskError ?? reason.engine ?? ''
  // The node's volume holds the password, so a rollback would not change it.
  if (isLoginDenied(error)) return { volume: parseMountFailure(error)?.volume ?? undefined }
  if (isNodeFault(error)) {
    // An update stays paused after its tasks have recovered, and a restart finishes it.
    const canResume = service.health === 'paused' && service.running >= service.desired
    return { action: reason.needsRestart || canResume ? offerRestart(name) : null }
  }
  return { action: suggestRollbackOrRestart(service, state), ...diagnoseKill(service, state) }
}

const offerRestart = (name: string): HealthFinding['action'] => ({
  label: `Restart ${name}`,
  action: { kind: 'service.restart', service: name },
})

const getLoads = memoize((tasks: ClusterState['tasks'], services: ClusterState['services']) =>
  loadsOf(tasks.values(), services),
)

function diagnosePlacement(
  service: Service,
  { nodes, tasks, services, partial, isScoped }: ClusterState,
): Diagnosis {
  // Without all tasks, a busy node would seem free.
  if (partial === true || isScoped === true) return {}
  if (tasks.size > MAX_PLACEMENT_TASKS || nodes.size > MAX_PLACEMENT_NODES) return {}
  const { cause, remedies } = explainPlacement(
    service,
    [...nodes.values()],
    [],
    services,
    getLoads(tasks, services),
  )
  const [first] = remedies
  if (first === undefined) return {}
  const { label, does } = first.button
  const action = 'open' in does ? undefined : actionSchema.safeParse(does).data
  // Only the user knows whether a node is lost for good, unless its server has rejoined without the data.
  if (action?.kind === 'cluster.rebuild' && cause === null) return {}
  return {
    ...(cause !== null && { because: cause }),
    remedy: first.detail === MISSING_IMAGE_REMEDY ? first.detail : `${first.title}.`,
    action: action === undefined ? null : { label: label.replace('…', ''), action },
  }
}

const diagnoseAddresses = memoize(
  (
    service: Service,
    services: ClusterState['services'],
    networks: ClusterState['networks'],
    nodes: ClusterState['nodes'],
  ): Diagnosis => {
    const { name, mode, running, update } = service
    const extraTasks = Number(isUpdateInProgress(update.state))
    const [full] = [...networks.values()]
      .filter((network) => isAttached(service, network))
      .flatMap(
        (network) =>
          describeFullNetwork(network, [...services.values()], [...nodes.values()], extraTasks) ?? [],
      )
    if (full === undefined) return {}
    const canScaleDown = mode.kind === 'replicated' && running > 0 && running < mode.replicas
    return {
      because: full.cause,
      remedy: full.remedy,
      action: canScaleDown
        ? {
            label: `Scale to ${running}`,
            action: { kind: 'service.scale', service: name, replicas: running, from: mode.replicas },
          }
        : null,
    }
  },
)

/** Exit code 137 means “out of memory” only if the node has reported an OOM kill. */
function diagnoseKill({ id, reason }: Service, state: ClusterState): Diagnosis | null {
  if (reason?.isKilled !== true) return null
  const kills = state.pressures?.find((each) => each.kind === 'outOfMemory' && each.id === id)
  const { remedy, action } = (kills && describePressure(kills, state)) ?? {}
  return remedy ? { remedy, ...(action && { action }) } : null
}

/** Suggests a rollback if a recent update may have caused the problem, and a restart if Swarm has given up. */
function suggestRollbackOrRestart(
  { name, canRollBack, isPreviousBroken, update, reason }: Service,
  { asOf }: ClusterState,
): HealthFinding['action'] {
  const isOld = Date.parse(asOf ?? '') - Date.parse(update.completedAt ?? '') > DAY_MS
  const hasOtherCause = isOld || reason?.needsRestart === true || reason?.unavailableNodes !== undefined
  const isUnfinished = update.state === 'paused' || update.state === 'updating'
  if (canRollBack && !isPreviousBroken && (isUnfinished || (update.state === 'completed' && !hasOtherCause)))
    return { label: `Roll back ${name}`, action: { kind: 'service.rollback', service: name } }
  return reason?.needsRestart ? offerRestart(name) : null
}
