// Swarm services.
import type { Core } from '#core/core.ts'
import { servicesHandlers } from './handlers.ts'
import { serviceActions } from './actions.ts'

export { servicesHandlers }
export { planHostFolders, type HostFolderPlan } from './planHostFolders.ts'
export { constraintFor } from '#shared/swarm/nodeIdentity.ts'
export { canonicalizeSpec, restartsTasks, type NetworkNames } from '#core/compose/canonicalizeSpec.ts'
export { updateServiceSpec, staleValueError, type SpecChange } from './updateServiceSpec.ts'
export { createService, draftToSpec } from './createService.ts'
export { locateData, readMountedTasks, type DataLocation, type MountedTask } from './dataLocation.ts'
export {
  dataLeftBehindError,
  maxTasksPerNode,
  readCleanMounts,
  nodeNames,
  replicaCount,
} from './serviceData.ts'
export {
  proposeRestart,
  proposeRestarts,
  proposeStops,
  readServices,
  toNewService,
  toSpecChange,
} from './proposals.ts'
export {
  isPreviousTaskConstraint,
  previousTaskConstraint,
  splitUpdatePin,
} from '#shared/swarm/temporaryPin.ts'
export { checkFloatingDatabase, checkMajorVersion, checkManagedVersion } from './databaseVersionGuard.ts'
export { digestsOf, findDrift, diffFields, type FieldDigests } from './fieldDiff.ts'
export {
  findUnschedulable,
  findEligibleNodes,
  formatPlacementFailures,
  toPlaceable,
} from './placementChecks.ts'
export {
  getAssignedPorts,
  portsConflict,
  findPortConflicts,
  listPublishedPorts,
  publishedPorts,
  type PublishedPort,
} from './portConflicts.ts'
export { loadSpecNames } from './referenceResolver.ts'
export { prepareImage } from './changeImage.ts'
export { causesDowntime, formatPace, describeRollingUpdate } from './describeRollingUpdate.ts'
export { compareLocalBuilds, type LocalBuilds } from './compareLocalBuilds.ts'
export { forceUpdate, restartStuckUpdate } from './stuckUpdate.ts'
export { rollbackService } from './rollBack.ts'
export { estimateCapacity, type CapacityEstimate } from './estimateCapacity.ts'
export { hasOutdatedPlacement } from './outdatedPlacement.ts'
export { isLive, liveTasks, loadServiceContext, type ServiceContext } from './servicePreviewContext.ts'
export { MASKED_VALUE, serviceFields, type FieldValue, type Fields } from './serviceFields.ts'
export { summarizeSpec, getSpec, type SpecSummary } from './specSummary.ts'

export function createServicesFeature({ clusters }: Core) {
  return { handlers: { services: servicesHandlers(clusters) }, actions: serviceActions }
}
export { isSameVersion, readPreviousSpec, serializeVersion } from './previousSpec.ts'
export { requestCertificate } from './requestCertificate.ts'
