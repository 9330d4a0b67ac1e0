// The checks that run before any service changes.
export { getStorageFingerprint } from './data/assessDataLocation.ts'
export type {
  FileCopy,
  PlannedProjectService,
  PortBinding,
  PreflightContext,
  PreflightProblem,
} from './check.ts'
export { checkContainerFiles } from './data/checkContainerFiles.ts'
export { FILE_CODES } from './data/fileRisk.ts'
export { assertCanRestart } from './databases/checkOtherServers.ts'
export { listTaskContainers, readChanges, type TaskContainer } from './data/findContainerFiles.ts'
export { checkSshPorts } from './network/checkSshPorts.ts'
export { assertNotStopped } from './tasks/checkStoppedStack.ts'
export { findReplacedServers } from './databases/databaseServer.ts'
export { findBusyMounts } from './databases/findBusyMounts.ts'
export { findDataNodes } from './data/findDataNodes.ts'
export { searchVolume } from './data/findAnonymousData.ts'
export { assertAccepted, dataAtRiskError, listRisks, toPlanFindings } from './refusal.ts'
export { createPreflightContext, runPreflight, type PreflightResult } from './runPreflight.ts'
export { CONVERT_HINT } from './network/checkPortHolders.ts'
export { listMovingShares } from './data/checkShares.ts'
