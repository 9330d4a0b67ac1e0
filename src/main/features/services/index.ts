// Swarm services.
import type { Core } from '../../core/core.ts'
import { servicesHandlers } from './handlers.ts'
import { serviceActions } from './actions.ts'

export {
  NO_ASSESSMENT,
  assessChanges,
  createAssessmentDeps,
  readNodes,
  type AssessedAction,
  type AssessmentContext,
} from './assessSpecChanges.ts'
export {
  assessData,
  getStorageFingerprint,
  mayAffectData,
  type Assessment,
  type AssessmentDeps,
  type LastLocation,
} from './assessDataRisks.ts'
export { dataAtRiskError } from './dataAtRiskError.ts'
export { canonicalizeSpec, restartsTasks, type NetworkNames } from './canonicalizeSpec.ts'
export { updateServiceSpec, isOutOfSequence, staleValueError, type SpecChange } from './updateServiceSpec.ts'
export { createService, draftToSpec, checkPortConflicts } from './createService.ts'
export { locateData, readMountedTasks } from './dataLocation.ts'
export {
  constraintFor,
  findNodeMoveRisk,
  dataLeftBehindError,
  mountsOf,
  nodeNames,
  replicaCount,
  startsTasks,
  writableVolumes,
} from './dataRisk.ts'
export { checkFloatingDatabase, checkMajorVersion } from './databaseVersionGuard.ts'
export { applyEdits } from './editService.ts'
export { digestsOf, findDrift, diffFields, type FieldDigests } from './fieldDiff.ts'
export { findUnschedulable, findBlockedStartFirst, findEligibleNodes } from './placementChecks.ts'
export {
  getAssignedPorts,
  portsConflict,
  findPortConflicts,
  publishedPorts,
  type PublishedPort,
} from './portConflicts.ts'
export { assertNoFloatingDatabaseTags } from './databaseTagGuard.ts'
export { prepareImage } from './changeImage.ts'
export { causesDowntime, formatPace, describeRollingUpdate } from './describeRollingUpdate.ts'
export { specForRestart } from './restart.ts'
export { rollbackService } from './rollBack.ts'
export { estimateCapacity, type CapacityEstimate } from './estimateCapacity.ts'
export { isLive, liveTasks, loadServiceContext, type ServiceContext } from './servicePreviewContext.ts'
export { MASKED_VALUE, serviceFields, type FieldValue, type Fields } from './serviceFields.ts'
export { summarizeSpec, getSpec, type SpecSummary } from './specSummary.ts'
export { loadSpecNames } from './referenceResolver.ts'

export function createServicesFeature({ clusters }: Core) {
  return { handlers: { services: servicesHandlers(clusters) }, actions: serviceActions }
}
