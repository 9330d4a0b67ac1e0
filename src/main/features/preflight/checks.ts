// Every check that runs before a service changes. Test a warning in `checks.test.ts`, and a refusal in
// `refusals.integration.test.ts` and a `hazard*.integration.test.ts`. CONTRIBUTING.md has the recipe.
import type { Check } from './check.ts'
import { checkAddresses } from './checkAddresses.ts'
import { checkAnonymousVolumes } from './checkAnonymousVolumes.ts'
import { checkBrokerHostname } from './checkBrokerHostname.ts'
import { checkContainerFiles } from './checkContainerFiles.ts'
import { checkDatabaseFolder, checkDatabaseMount, checkDatabaseVersion } from './checkDatabases.ts'
import { checkDatabasePassword, checkDatabaseVariables } from './checkDatabasePassword.ts'
import { checkDataLocation, checkUnmountedData } from './checkData.ts'
import { checkFirewall } from './checkFirewall.ts'
import { checkImage, checkStaleDigest } from './checkImage.ts'
import { checkOtherServers } from './checkOtherServers.ts'
import { checkRolledBackPin } from './checkPin.ts'
import { checkPlacement, checkStartFirst, checkStartInterval } from './checkPlacement.ts'
import {
  checkExposure,
  checkPortConflicts,
  checkRelayConflicts,
  checkRelayInVm,
  checkRoutingMesh,
  checkUnpinnedPorts,
} from './checkPorts.ts'
import { checkRemovedStack } from './checkRemovedStack.ts'
import { checkRoutes, checkTraefikVersion } from './checkRoutes.ts'
import { checkSshPorts } from './checkSshPorts.ts'
import { checkCanary } from './checkCanary.ts'
import { checkStoppedStack } from './checkStoppedStack.ts'
import {
  checkNewShares,
  checkShareLocation,
  checkStaleMount,
  checkUnfinishedRelocation,
} from './checkShares.ts'
import { checkUnfilledVolumes } from './checkUnfilledVolumes.ts'
import { checkWindowsPaths } from './checkWindowsPaths.ts'
import {
  checkDomainOwners,
  checkHiddenPaths,
  checkPrivateNetwork,
  checkProxyNetwork,
} from './checkDomains.ts'
import { checkExistingData } from './checkExistingData.ts'
import { checkHiddenFiles } from './checkHiddenFiles.ts'
import { checkEmptiedMounts, checkRenamedData } from './checkProjectMounts.ts'
import { checkSplitFolders } from './checkSplitFolders.ts'
import { checkHostGateway } from './checkHostGateway.ts'
import { checkHostPaths } from './checkHostPaths.ts'
import { checkPortHolders } from './checkPortHolders.ts'
import { checkMigrations } from './checkMigrations.ts'

export const CHECKS: readonly Check[] = [
  checkStoppedStack,
  checkCanary,
  checkDatabaseVersion,
  checkDatabaseFolder,
  checkOtherServers,
  checkDatabaseMount,
  checkDatabasePassword,
  checkDatabaseVariables,
  checkBrokerHostname,
  checkAnonymousVolumes,
  checkContainerFiles,
  checkUnfilledVolumes,
  checkDataLocation,
  checkUnmountedData,
  checkRenamedData,
  checkRemovedStack,
  checkEmptiedMounts,
  checkHiddenFiles,
  checkSplitFolders,
  checkExistingData,
  checkRolledBackPin,
  checkShareLocation,
  checkNewShares,
  checkUnfinishedRelocation,
  checkStaleMount,
  checkWindowsPaths,
  checkHostPaths,
  checkImage,
  checkStaleDigest,
  checkMigrations,
  checkRoutes,
  checkDomainOwners,
  checkHiddenPaths,
  checkProxyNetwork,
  checkPrivateNetwork,
  checkTraefikVersion,
  checkPortConflicts,
  checkRelayConflicts,
  checkRelayInVm,
  checkFirewall,
  checkUnpinnedPorts,
  checkSshPorts,
  checkPortHolders,
  checkRoutingMesh,
  checkPlacement,
  checkStartFirst,
  checkAddresses,
  checkHostGateway,
  checkStartInterval,
  checkExposure,
]
