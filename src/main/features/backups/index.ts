// Backups of volumes and databases.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Caller, Handlers } from '#shared/contract/index.ts'
import type { AutomationRule } from '#shared/state/automation.ts'
import type { Core } from '#core/core.ts'
import { openMemoryDatabase } from '#core/store/database.ts'
import { bindTools } from '#core/actions/defineAction.ts'
import type { VolumeRelocation } from '../storage/index.ts'
import { MARKER_FILE } from './storage/destinations.ts'
import { DEMO_PASSPHRASE } from './encryption/demoEncryption.ts'
import { backupActions } from './actions.ts'
import type { FailedRun } from './create/isBackedUp.ts'
import { openCatalog, type BackupsFeatureDeps } from './catalog.ts'

export { databaseError } from './databases/databaseErrors.ts'
export { backupLabel, databaseStorage, type DatabaseKind } from './databases/databaseImages.ts'
export { databaseTools } from './databases/databaseDumpScripts.ts'
export { dumpDatabase } from './databases/dumpDatabase.ts'
export { loadDatabase, type NewServer } from './databases/loadDatabase.ts'
export { checkDiskSpace, getFreeDiskBytes } from './diskSpace.ts'
export { formatBackupAge, type ActiveRule, type RuleBackupState } from './destinationChecks.ts'
export type { FailedRun }
export type { BackupTools } from './backupTools.ts'
export type { HostSummaries } from './inventory/hostSummaries.ts'
export type { StoredBackup } from './backupTypes.ts'
export { acceptsPassword, type DatabaseCredentials } from '#core/containers/databasePasswords.ts'
export { restoreIntoNewVolume } from './restore/restoreNewVolume.ts'
export { pinConstraints, serverFromSpec } from './restore/restorePlan.ts'
export { chooseBackup, describeBackup, type BackupChoice } from './restore/chooseBackup.ts'
export {
  isTemporary,
  planDefinitionData,
  type DefinitionData,
  type PlannedData,
} from './clusterDefinitions/planDefinitionData.ts'
export type { SavedMount } from './clusterDefinitions/savedMounts.ts'
export { findScriptImage } from './scriptImage.ts'
export { verifyServicesStep } from './restore/verifyRestore.ts'
export { withTransferProgress } from './transferProgress.ts'

/** The name of the demo cluster's only backup destination, which is a temporary folder. */
export const DEMO_DESTINATION = 'Demo disk'

/**
 * The demo cluster has a separate backup catalog in memory. The demo cannot use the user's destinations, and
 * other clusters never see the demo's backups.
 */
export function createBackupsFeature(core: Core, featureDeps: BackupsFeatureDeps) {
  const { deps, store, clusters } = core
  // If background jobs are disabled, as in tests, the demo is treated as an ordinary cluster.
  const isSeparate = ({ demo }: { readonly demo: boolean }): boolean =>
    demo && deps.worksInBackground === true
  const isDemo = (connectionId: string | undefined): boolean =>
    connectionId !== undefined && isSeparate(clusters.connection(connectionId))
  const realCatalog = openCatalog(core, featureDeps, store.database, (connection) => !isSeparate(connection))
  const openDemo = () => {
    const database = openMemoryDatabase()
    const catalog = openCatalog(core, featureDeps, database, isSeparate, DEMO_PASSPHRASE)
    const path = mkdtempSync(join(tmpdir(), 'swarmdeck-demo-backups-'))
    // Write the file synchronously, because an action that needs this destination may already be running.
    writeFileSync(join(path, MARKER_FILE), '')
    const location = { kind: 'folder', path } as const
    catalog.store.save({
      name: DEMO_DESTINATION,
      place: location,
      encrypted: true,
      seenAt: null,
      problem: null,
    })
    const close = (): Promise<void> => {
      try {
        rmSync(path, { recursive: true, force: true })
      } catch (error) {
        deps.log('warn', 'The demo backups could not be removed', { error: String(error) })
      }
      return catalog.close()
    }
    return { ...catalog, close }
  }
  let demo: ReturnType<typeof openDemo> | undefined
  const catalogOf = (connectionId: string | undefined) =>
    isDemo(connectionId) ? (demo ??= openDemo()) : realCatalog
  const handlers: Handlers['backups'] = {
    ...realCatalog.handlers,
    read: (input, context) => catalogOf(input.connectionId).handlers.read(input, context),
    newest: async (input, context) => catalogOf(input.connectionId).handlers.newest(input, context),
    definitions: async (input, context) => catalogOf(input.connectionId).handlers.definitions(input, context),
    files: async (input, context) => catalogOf(input.connectionId).handlers.files(input, context),
    download: (input, context) => catalogOf(input.connectionId).handlers.download(input, context),
    previewData: async (input, context) => catalogOf(input.connectionId).handlers.previewData(input, context),
    previewRetention: async (input, context) =>
      catalogOf(input.connectionId).handlers.previewRetention(input, context),
    acceptSize: async (input, context) => catalogOf(input.connectionId).handlers.acceptSize(input, context),
    destinations: async (input, context) =>
      catalogOf(input?.connectionId).handlers.destinations(input, context),
  }
  return {
    actions: bindTools(backupActions, (tools) => catalogOf(tools.connection.id).extendTools(tools)),
    handlers: { backups: handlers },
    failures: (connectionId: string) =>
      (isDemo(connectionId) ? demo : realCatalog)?.failures(connectionId) ?? [],
    forRules: {
      findObstacle: async (rule: AutomationRule, caller: Caller) =>
        catalogOf(rule.connectionId).findRetryObstacle(rule, caller),
      findNewestTime: (rule: AutomationRule) => catalogOf(rule.connectionId).findNewestTime(rule),
      isBackedUp: async (rule: AutomationRule, caller: Caller, run: FailedRun) =>
        catalogOf(rule.connectionId).isBackedUp(rule, caller, run),
      describeLastBackup: (rule: AutomationRule) => catalogOf(rule.connectionId).describeLastBackup(rule),
    },
    moveHistory: (connectionId: string, relocation: VolumeRelocation): void =>
      catalogOf(connectionId).recordMove(connectionId, relocation),
    catalogOf,
    hostSummaries: realCatalog.hostSummaries,
    background: realCatalog.background,
    cutOff: realCatalog.cutOff,
    close: () => void Promise.all([realCatalog.close(), demo?.close()]),
  }
}
export { describeLostSettings, readPostgresSettings } from './databases/postgresSettings.ts'
export { readServerConfig } from './databases/readServerConfig.ts'
