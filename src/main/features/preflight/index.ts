// The checks that run before any service changes.
export { getStorageFingerprint } from './assessDataLocation.ts'
export type { PreflightContext, Problem } from './check.ts'
export { checkSshPorts } from './checkSshPorts.ts'
export { assertNotStopped } from './checkStoppedStack.ts'
export { findReplacedServers } from './databaseServer.ts'
export { hasWrittenFiles } from './findAnonymousData.ts'
export { assertAccepted, dataAtRiskError, listRisks, toPlanFindings } from './refusal.ts'
export { createPreflightContext, runPreflight, type PreflightResult } from './runPreflight.ts'
