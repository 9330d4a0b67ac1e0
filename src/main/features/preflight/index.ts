// The checks that run before any service changes.
export { getStorageFingerprint, type LastLocation } from './assessDataLocation.ts'
export type { PreflightContext, Problem } from './check.ts'
export { checkSshPorts } from './checkSshPorts.ts'
export { assertNotStopped } from './checkStoppedStack.ts'
export { assertAccepted, dataAtRiskError, listRisks, toPlanFindings } from './refusal.ts'
export { createPreflightContext, runPreflight, type PreflightResult } from './runPreflight.ts'
