// Reads and changes the firewalls of nodes. Setup, the network test and the exposure review build on this.
export { allowAddress, revokeAddress } from './addressActions.ts'
export {
  describeFailures,
  formatLine,
  getKnownAddresses,
  isExtraLine,
  parseLine,
  readAllowList,
  RULES_TIMEOUT_MS,
  runFirewallScript,
  runOnNodes,
  type GetNodeHost,
} from './allowList.ts'
export { applySwarmRules, toSwarmMember, type AddedRules } from './applySwarmRules.ts'
export { buildPortRule } from './buildPortRule.ts'
export { listExtraAddresses, readAllowedPeers, type AllowedPeers } from './extraAddresses.ts'
export { findBlockingLocations } from './findBlockingLocations.ts'
export { findDropRule } from './findDropRule.ts'
export { findExposedSwarmPorts, type SwarmPortStatus } from './findExposedSwarmPorts.ts'
export { buildFirewallFixes, buildServerFix, getServerFixId, type BlockedRoute } from './firewallFixes.ts'
export { createFirewallPlan, loadNodeHostGetter } from './firewallOperation.ts'
export { getUfwCommand } from './openPort.ts'
export { planPortRestriction, type RestrictionPlan } from './planPortRestriction.ts'
export {
  allowListPath,
  formatScriptCommand,
  getRestrictCommands,
  getTrialSeconds,
  restrictionChain,
  type ScriptCommand,
} from './portRestrictionScript.ts'
export { parseRules, readRules, type FirewallRules, type RuleLocation } from './readRules.ts'
export { removeRulesAfterLeave, revokeServers } from './revokeServers.ts'
export { UNSAVED_RULES_WARNING } from './saveRules.ts'
export { espTraffic, swarmPorts, toTrafficLabel, type Traffic } from './swarmRules.ts'
export { RULE_TAG } from './taggedRules.ts'
