// Every check that runs before a service changes. Test a warning in `checks.test.ts`, and a refusal in
// `refusals.integration.test.ts` and a `hazard*.integration.test.ts`. CONTRIBUTING.md has the recipe.
import type { Check } from './check.ts'
import { checkAddresses } from './network/checkAddresses.ts'
import { checkAnonymousVolumes } from './data/checkAnonymousVolumes.ts'
import { checkBrokerHostname } from './databases/checkBrokerHostname.ts'
import { checkContainerFiles } from './data/checkContainerFiles.ts'
import { checkDatabaseFolder, checkDatabaseMount, checkDatabaseVersion } from './databases/checkDatabases.ts'
import { checkDatabasePassword, checkDatabaseVariables } from './databases/checkDatabasePassword.ts'
import { checkDataLocation, checkUnmountedData } from './data/checkData.ts'
import { checkFirewall } from './network/checkFirewall.ts'
import { checkImage, checkStaleDigest } from './tasks/checkImage.ts'
import { checkOtherServers } from './databases/checkOtherServers.ts'
import { checkRolledBackPin } from './data/checkPin.ts'
import { checkPlacement, checkStartFirst, checkStartInterval } from './tasks/checkPlacement.ts'
import {
  checkExposure,
  checkPortConflicts,
  checkRelayConflicts,
  checkRelayInVm,
  checkRoutingMesh,
  checkUnpinnedPorts,
} from './network/checkPorts.ts'
import { checkRemovedStack } from './data/checkRemovedStack.ts'
import { checkRoutes, checkTraefikVersion } from './network/checkRoutes.ts'
import { checkSshPorts } from './network/checkSshPorts.ts'
import { checkCanary } from './tasks/checkCanary.ts'
import { checkStoppedStack } from './tasks/checkStoppedStack.ts'
import {
  checkNewShares,
  checkShareLocation,
  checkStaleMount,
  checkUnfinishedRelocation,
} from './data/checkShares.ts'
import { checkUnfilledVolumes } from './data/checkUnfilledVolumes.ts'
import { checkWindowsPaths } from './data/checkWindowsPaths.ts'
import {
  checkDomainOwners,
  checkHiddenPaths,
  checkPrivateNetwork,
  checkProxyNetwork,
} from './network/checkDomains.ts'
import { checkExistingData } from './data/checkExistingData.ts'
import { checkHiddenFiles } from './data/checkHiddenFiles.ts'
import { checkEmptiedMounts, checkRenamedData } from './data/checkProjectMounts.ts'
import { checkSplitFolders } from './data/checkSplitFolders.ts'
import { checkHostGateway } from './network/checkHostGateway.ts'
import { checkHostPaths } from './data/checkHostPaths.ts'
import { checkPortHolders } from './network/checkPortHolders.ts'
import { checkMigrations } from './databases/checkMigrations.ts'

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
