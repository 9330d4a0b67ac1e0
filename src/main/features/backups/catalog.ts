// Manages a set of backup destinations and the backups stored there, and reports their problems as alerts.
import type { DatabaseSync } from 'node:sqlite'
import type { Caller } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { isLive } from '#shared/model/connection.ts'
import type { AutomationRule } from '#shared/state/automation.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Operation } from '#shared/state/operation.ts'
import type { ActionTools, GetTools } from '#core/actions/actionTools.ts'
import type { Core } from '#core/core.ts'
import type { Lease } from '#core/store/crossProcessLease.ts'
import { startPeriodicJob } from '#core/jobs/periodicJob.ts'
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
import { createDestinationMonitor, MONITOR_INTERVAL_MS } from './storage/destinationMonitor.ts'
import { isBackedUp, type FailedRun } from './create/isBackedUp.ts'
import { findObstacle } from './create/retryPlan.ts'
import {
  backupActionsOf,
  checkDestinations,
  describeLastBackup,
  selectBackupsOf,
  writesTo,
  type ActiveRule,
} from './destinationChecks.ts'
import { Destinations } from './storage/destinations.ts'
import { createBrowseHandlers } from './browse/browseHandlers.ts'
import { backupsHandlers } from './handlers.ts'
import { belongsTo, claimLegacyBackups } from './inventory/backupIdentity.ts'
import { createBackupStore } from './backupStore.ts'
import { checkPrunes } from './maintenance/pruneFailures.ts'
import { pruneRepository } from './restic/prepareRepository.ts'
import { createScopedBackups } from './scopedBackups.ts'
import type { BackupTools } from './backupTools.ts'

const RETRY_PROBE_TIMEOUT_MS = 5 * 60_000

export interface BackupsFeatureDeps extends Pick<SettingsDeps, 'stacks' | 'allRules'> {
  readonly tools: GetTools
  /** The rules of one cluster, or of all clusters if no id is given. */
  readonly rules: (connectionId?: string) => readonly ActiveRule[]
}

export function openCatalog(
  { deps, store, clusters, openHost, work, wake }: Core,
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
    storedBackups: createScopedBackups(
      {
        store: backupStore,
        definitions,
        swarm: () => clusters.connection(common.connection.id),
        state: () => clusters.snapshot(common.connection.id),
        pruneRepository: (repository, node, signal) => pruneRepository(repository, node, common, signal),
        log: deps.log,
      },
      common.caller,
    ),
  })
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
        backupActionsOf(rule).map(({ sources, stack, hostFolders, containerFolders, exclude }) => ({
          ...rule,
          sources,
          stack,
          hostFolders,
          containerFolders,
          exclude,
        })),
      ),
    findRulesUsing: (destination) =>
      clusters
        .all()
        .filter(usesStore)
        .flatMap(({ id }) => rules(id))
        .flatMap((rule) => (writesTo(rule, destination) ? rule.name : [])),
  })
  const browseHandlers = createBrowseHandlers({
    clusters,
    audit: store.audit,
    work,
    tools: (connection, caller) => extendTools(tools(connection, caller)),
  })
  const monitor = createDestinationMonitor({
    destinationStore,
    destinations,
    backupStore,
    isSettling: () => wake.isSettling(),
  })
  const listOwn = (connectionId: string): StoredBackup[] => {
    const swarm = clusters.connection(connectionId)
    return backupStore.listCached().filter((backup) => belongsTo(backup, swarm))
  }
  const openContext = async ({ connectionId }: AutomationRule, caller: Caller, signal: AbortSignal) => ({
    engine: await clusters.engine(connectionId, signal),
    tools: extendTools(tools(clusters.connection(connectionId), caller)),
    signal,
  })
  const findRetryObstacle = async (rule: AutomationRule, caller: Caller): Promise<string | null> => {
    const signal = withTimeout(work.signal, RETRY_PROBE_TIMEOUT_MS)
    try {
      const context = await openContext(rule, caller, signal)
      return await findObstacle(backupActionsOf(rule), context, (name) =>
        monitor.assertWritable(name, signal),
      )
    } catch (error) {
      if (signal.aborted || error instanceof AppError) return 'The cluster is not responding.'
      throw error
    }
  }
  const failures = (connectionId: string): WorkCheck[] => {
    const swarm = clusters.connection(connectionId)
    const reportedByHost = hostSummaries.get(connectionId)?.shared ?? []
    const own = listOwn(connectionId)
    const stored = own.filter(({ destination }) => !reportedByHost.includes(destination))
    const active = rules(connectionId)
    const state = clusters.snapshot(connectionId)
    return [
      ...checkDestinations({
        rules: active,
        stored: own,
        state,
        destinations: destinationStore
          .list()
          .filter(
            ({ name }) =>
              active.some((rule) => writesTo(rule, name)) ||
              stored.some(({ destination }) => destination === name),
          ),
        lacksPassphrase: (destination) => destinations.lacksPassphrase(destination),
        // If the cluster is unreachable too, the network is the likely cause, and the cluster's alert reports it.
        isDown: (destination) => isLive(state) && monitor.isDown(destination, Date.parse(state.link.since)),
      }),
      ...checkStoredBackups(stored, state),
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
      intervalMs: MONITOR_INTERVAL_MS,
      holdsLease: () => lease.held,
      log: deps.log,
      failureMessage: 'Backup destinations could not be checked',
      run: (signal) => monitor.check(signal),
    })
  const disposers = [
    history.stop,
    clusters.onChange(claimLegacy),
    destinationStore.onChange(claimLegacy),
    publishCoverage({
      clusters,
      destinationStore,
      store: backupStore,
      usesStore,
      rules,
      hostSummaries,
      log: deps.log,
    }),
  ]
  return {
    extendTools,
    handlers: { ...handlers, ...browseHandlers },
    store: destinationStore,
    hostSummaries,
    recordMove: history.recordMove,
    listCached: () => backupStore.listCached(),
    failures,
    findRetryObstacle,
    describeLastBackup: (rule: AutomationRule) =>
      describeLastBackup(selectBackupsOf(rule, listOwn(rule.connectionId)), {
        state: clusters.snapshot(rule.connectionId),
        isListed: destinationStore
          .list()
          .every(({ name, seenAt }) => seenAt !== null || !writesTo(rule, name)),
      }),
    findNewestTime: (rule: AutomationRule) =>
      listOwn(rule.connectionId).find(({ destination }) => writesTo(rule, destination))?.createdAt,
    isBackedUp: async (rule: AutomationRule, caller: Caller, run: FailedRun) => {
      const context = await openContext(rule, caller, withTimeout(work.signal, RETRY_PROBE_TIMEOUT_MS))
      // A backup from before the clock was set back only looks new.
      const stored = listOwn(rule.connectionId).filter(({ createdAt }) => Date.parse(createdAt) <= Date.now())
      return isBackedUp(backupActionsOf(rule), run, stored, context)
    },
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
