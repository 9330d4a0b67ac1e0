// The checks that run before any service changes.
export { getStorageFingerprint } from './assessDataLocation.ts'
export type {
  FileCopy,
  PlannedProjectService,
  PortBinding,
  PreflightContext,
  PreflightProblem,
} from './check.ts'
export { checkContainerFiles } from './checkContainerFiles.ts'
export { FILE_CODES } from './fileRisk.ts'
export { assertCanRestart } from './checkOtherServers.ts'
export { listTaskContainers, readChanges, type TaskContainer } from './findContainerFiles.ts'
export { checkSshPorts } from './checkSshPorts.ts'
export { assertNotStopped } from './checkStoppedStack.ts'
export { findReplacedServers } from './databaseServer.ts'
export { findBusyMounts } from './findBusyMounts.ts'
export { findDataNodes } from './findDataNodes.ts'
export { searchVolume } from './findAnonymousData.ts'
export { assertAccepted, dataAtRiskError, listRisks, toPlanFindings } from './refusal.ts'
export { createPreflightContext, runPreflight, type PreflightResult } from './runPreflight.ts'
export { CONVERT_HINT } from './checkPortHolders.ts'
export { listMovingShares } from './checkShares.ts'
