// Swarm services.
import type { Core } from '../../core/core.ts'
import { servicesHandlers } from './handlers.ts'
import { serviceActions } from './actions.ts'

export {
  NO_ASSESSMENT,
  assessChanges,
  depsFor,
  readNodes,
  type AssessedAction,
  type AssessmentContext,
} from './assessChanges.ts'
export {
  assessData,
  dataSettings,
  mayAffectData,
  type Assessment,
  type AssessmentDeps,
  type LastLocation,
} from './assessData.ts'
export { atRisk } from './atRisk.ts'
export { canonical, restartsTasks, type NetworkNames } from './canonical.ts'
export { changeService, isOutOfSequence, movedMeanwhile, type SpecChange } from './changeService.ts'
export { createService, draftToSpec, portsTaken } from './create.ts'
export { locateData, readMountedTasks } from './dataLocation.ts'
export {
  findMove,
  leftDataBehind,
  mountsOf,
  nodeNames,
  replicaCount,
  startsTasks,
  writableVolumes,
} from './dataRisk.ts'
export { checkFloatingDatabase, checkMajorVersion } from './databaseVersion.ts'
export { editedSpec } from './edit.ts'
export { digestsOf, driftOf, fieldDiff, type FieldDigests } from './fieldDiff.ts'
export { findPlaces, findStartFirst, nodesFor } from './findPlaces.ts'
export { chosenPorts, clash, findPorts, publishedPorts, type PublishedPort } from './findPorts.ts'
export { refuseFloatingDatabases } from './floatingDatabases.ts'
export { chosenImage } from './image.ts'
export { leavesGap, pace, replacement } from './replacement.ts'
export { specForRestart } from './restart.ts'
export { roomFor, type Room } from './roomFor.ts'
export { isLive, liveTasks, serviceScene, type ServiceScene } from './scene.ts'
export { hidden, serviceFields, type FieldValue, type Fields } from './serviceFields.ts'
export { specFacts, specIn, type SpecFacts } from './specFacts.ts'
export { namesFor } from './specNames.ts'

export function createServicesFeature({ clusters }: Core) {
  return { handlers: { services: servicesHandlers(clusters) }, actions: serviceActions }
}
