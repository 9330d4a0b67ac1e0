// Manages a set of backup destinations and the backups stored there, and reports their problems as alerts.
import type { DatabaseSync } from 'node:sqlite'
import { backUpData } from '../../../shared/actions/backups.ts'
import type { Action } from '../../../shared/actions/index.ts'
import { AppError } from '../../../shared/errors.ts'
import { isAvailable } from '../../../shared/storage/backupOverview.ts'
import type { Operation } from '../../../shared/state/operation.ts'
import type { ActionTools, GetTools } from '../../core/actions/actionTools.ts'
import type { Core } from '../../core/core.ts'
import type { Lease } from '../../core/store/crossProcessLease.ts'
import { startPeriodicJob } from '../../core/jobs/periodicJob.ts'
import type { WorkCheck } from '../alerts/index.ts'
import { checkStoredBackups } from './inventory/dataChecks.ts'
import type { StoredBackup } from './backupTypes.ts'
import { createHostSummaries } from './inventory/hostSummaries.ts'
import { createMoveHistory } from './inventory/moveHistory.ts'
import { publishCoverage } from './inventory/coverage.ts'
import { cleanUpInterrupted } from './maintenance/cleanUpInterrupted.ts'
import { createDefinitionStore } from './clusterDefinitions/definitionStore.ts'
import { readSettings, type SettingsDeps } from './clusterDefinitions/readSettings.ts'
import { createDestinationStore } from './storage/destinationStore.ts'
import { maskError } from './storage/destinationPrivacy.ts'
import { Destinations } from './storage/destinations.ts'
import { createBrowseHandlers } from './browse/browseHandlers.ts'
import { backupsHandlers } from './handlers.ts'
import { belongsTo, claimLegacyBackups } from './inventory/backupIdentity.ts'
import { createBackupStore } from './backupStore.ts'
import { checkPrunes } from './maintenance/pruneFailures.ts'
import { pruneRepository } from './restic/prepareRepository.ts'
import { createScopedBackups } from './scopedBackups.ts'
import type { BackupTools } from './backupTools.ts'

const DESTINATION_CHECK_INTERVAL_MS = 30 * 60_000

export interface BackupsFeatureDeps extends Pick<SettingsDeps, 'stacks' | 'allRules'> {
  readonly tools: GetTools
  /** The rules of one cluster, or of all clusters if no id is given. */
  readonly rules: (connectionId?: string) => readonly ScheduledRule[]
}

/** An enabled automation rule. */
interface ScheduledRule {
  readonly name: string
  readonly actions: readonly Action[]
  /** The last two scheduled times, most recent first. Empty if the rule has no schedule. */
  readonly due: readonly Date[]
  /** The error of the last run, or null if it did not fail. */
  readonly failed: string | null
}

export function openCatalog(
  { deps, store, clusters, openHost, work }: Core,
  { tools, rules, stacks, allRules }: BackupsFeatureDeps,
  database: DatabaseSync,
  usesStore: (connection: { readonly demo: boolean }) => boolean,
  fixedPassphrase?: string,
) {
  const destinationStore = createDestinationStore(database)
  const destinations = new Destinations({
    destinationStore,
    secrets: store.secrets,
    openHost,
    homeDir: deps.homeDir,
    fetch: deps.fetch ?? fetch,
    fixedPassphrase,
  })
  const backupStore = createBackupStore({ destinationStore, destinations, log: deps.log })
  const definitions = createDefinitionStore({
    backupStore,
    isEncrypted: (destination) =>
      destinationStore.list().some(({ name, encrypted }) => name === destination && encrypted),
    log: deps.log,
  })
  const hostSummaries = createHostSummaries(database)
  const history = createMoveHistory(clusters, destinationStore, usesStore)
  const extendTools = (common: ActionTools): BackupTools => ({
    ...common,
    definitions,
    recordRestore: (plan) => history.recordRestore(common.connection.id, plan),
    readSettings: (request, signal) =>
      readSettings(request, { ...common, stacks, allRules, secrets: store.secrets }, signal),
    copies: createScopedBackups(
      {
        store: backupStore,
        definitions,
        swarm: () => clusters.connection(common.connection.id),
        pruneRepository: (repository, node, signal) => pruneRepository(repository, node, common, signal),
        log: deps.log,
      },
      common.caller,
    ),
  })
  const backupActionsOf = ({ actions }: ScheduledRule) =>
    actions.flatMap((action) => backUpData.schema.safeParse(action).data ?? [])
  const handlers = backupsHandlers({
    clusters,
    audit: store.audit,
    tools: (connection) => extendTools(tools(connection)),
    destinationStore,
    destinations,
    backupStore,
    log: deps.log,
    rules: (connectionId) =>
      rules(connectionId).flatMap((rule) =>
        backupActionsOf(rule).map(({ sources, stack, hostFolders, exclude }) => ({
          ...rule,
          sources,
          stack,
          hostFolders,
          exclude,
        })),
      ),
    findRulesUsing: (destination) =>
      clusters
        .all()
        .filter(usesStore)
        .flatMap(({ id }) => rules(id))
        .flatMap((rule) =>
          backupActionsOf(rule).some((each) => each.destination === destination) ? rule.name : [],
        ),
  })
  const browseHandlers = createBrowseHandlers({
    clusters,
    audit: store.audit,
    work,
    tools: (connection, caller) => extendTools(tools(connection, caller)),
  })
  /**
   * Reports problems with the destinations that this cluster uses. If a backup rule has failed, its
   * destination is skipped, because the rule's failure is already reported.
   */
  const destinationFailures = (connectionId: string, stored: readonly StoredBackup[]): WorkCheck[] => {
    const ruleTargets = rules(connectionId).flatMap((rule) =>
      backupActionsOf(rule).map(({ destination }) => ({ destination, failed: rule.failed !== null })),
    )
    return destinationStore.list().flatMap((saved): WorkCheck[] => {
      const { name, problem } = saved
      const matchingTargets = ruleTargets.filter(({ destination }) => destination === name)
      if (matchingTargets.length === 0 && !stored.some(({ destination }) => destination === name)) return []
      const about = `destination ${name}`
      if (matchingTargets.some(({ failed }) => failed)) return [{ about, state: 'unknown' }]
      if (problem === null) return [{ about, state: 'ok' }]
      return [
        {
          about,
          what: 'automation',
          target: name,
          text: isAvailable(problem)
            ? `A backup in ${name} cannot be read`
            : `Backups cannot be stored in ${name}`,
          because: maskError(AppError.fromData(problem), saved).message,
          isBackup: true,
        },
      ]
    })
  }
  const failures = (connectionId: string): WorkCheck[] => {
    const swarm = clusters.connection(connectionId)
    const reportedByHost = hostSummaries.get(connectionId)?.shared ?? []
    const stored = backupStore
      .listCached()
      .filter((backup) => belongsTo(backup, swarm) && !reportedByHost.includes(backup.destination))
    return [
      ...destinationFailures(connectionId, stored),
      ...checkStoredBackups(stored, clusters.snapshot(connectionId)),
      ...checkPrunes(destinationStore.listPendingPrunes(), swarm.swarmId, stored),
    ]
  }
  const claimLegacy = (): void => {
    const unclaimed = backupStore.listCached().filter(({ swarmId }) => swarmId === undefined)
    for (const [name, stored] of Map.groupBy(unclaimed, ({ destination }) => destination)) {
      const claims = claimLegacyBackups(stored, clusters.all())
      // Reread the destination, because its `legacyOwners` may have changed during this loop: each `save`
      // below triggers a nested `claimLegacy` call.
      const saved =
        claims.length === 0 ? undefined : destinationStore.list().find((each) => each.name === name)
      const owners = saved?.legacyOwners ?? []
      const added = claims.filter(({ cluster }) => !owners.some((owner) => owner.cluster === cluster))
      if (saved !== undefined && added.length > 0)
        destinationStore.save({ ...saved, legacyOwners: [...owners, ...added] })
    }
  }
  claimLegacy()
  const background = (lease: Lease) =>
    startPeriodicJob({
      intervalMs: DESTINATION_CHECK_INTERVAL_MS,
      holdsLease: () => lease.held,
      log: deps.log,
      failureMessage: 'Backup destinations could not be checked',
      run: (signal) => {
        // Refresh the backup list of each destination. `list` saves its own result. The calls are not awaited, so
        // that one slow destination does not delay the others.
        for (const { name } of destinationStore.list()) backupStore.list(name, signal).catch(() => {})
      },
    })
  const disposers = [
    history.stop,
    clusters.onChange(claimLegacy),
    destinationStore.onChange(claimLegacy),
    publishCoverage({ clusters, destinationStore, store: backupStore, usesStore, rules, hostSummaries }),
  ]
  return {
    extendTools,
    handlers: { ...handlers, ...browseHandlers },
    store: destinationStore,
    hostSummaries,
    recordMove: history.recordMove,
    listCached: () => backupStore.listCached(),
    failures,
    background,
    /** Cleans up after operations that were interrupted when a previous process exited. */
    cutOff: (interrupted: ReadonlyArray<{ readonly operation: Operation }>) => {
      const backupOperations = interrupted.filter(
        ({ operation }) =>
          operation.action.kind.startsWith('backup.') || operation.action.kind === 'cluster.rebuild',
      )
      const ids = new Set(backupOperations.map(({ operation }) => operation.connectionId))
      if (ids.size > 0) disposers.push(cleanUpInterrupted(ids, { clusters, tools, log: deps.log }))
    },
    close: () => {
      disposers.forEach((stop) => stop())
      return destinations.close()
    },
  }
}
