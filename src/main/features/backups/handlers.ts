// Handlers for a cluster's backups and for destinations. Changes are written to the audit log.
import type { Caller, Handlers } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { BackupOverview, DestinationState } from '#shared/storage/backupOverview.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { Log } from '#core/deps.ts'
import type { Clusters } from '#core/state/clusters.ts'
import type { AuditLog } from '#core/store/auditLog.ts'
import { resolveNodes } from '../storage/index.ts'
import { getBackupStatuses, type BackupRule } from './inventory/backupStatus.ts'
import type { BackupStore } from './backupTypes.ts'
import { findNewestBackups } from './inventory/coverage.ts'
import type { DestinationStore } from './storage/destinationStore.ts'
import { visibleDestination } from './storage/destinationPrivacy.ts'
import type { Destinations } from './storage/destinations.ts'
import type { DataSnapshot } from './inventory/findClusterData.ts'
import { belongsTo, dataIdOfBackup } from './inventory/backupIdentity.ts'
import { measureHostPath } from './create/measureHostPath.ts'
import { describePlan, previewRetention } from './create/previewBackup.ts'
import { readData, readPlan } from './inventory/readDataInventory.ts'
import { findDropsFromOtherNodes, findSizeDrops } from './maintenance/retention.ts'
import { pruneRepository } from './restic/prepareRepository.ts'
import { createScopedBackups } from './scopedBackups.ts'
import type { BackupTools } from './backupTools.ts'
import { addAuditEntry } from '#core/store/addAuditEntry.ts'

interface BackupHandlerDeps {
  readonly clusters: Clusters
  readonly audit: Pick<AuditLog, 'add'>
  readonly tools: (connection: ActionTools['connection']) => BackupTools
  readonly destinationStore: DestinationStore
  readonly destinations: Destinations
  readonly backupStore: BackupStore
  readonly log: Log
  readonly rules: (connectionId: string) => readonly BackupRule[]
  /** Names of the rules, in any cluster, that back up to the destination. */
  readonly findRulesUsing: (destination: string) => readonly string[]
}

const LIST_TIMEOUT_MS = 30_000

export function backupsHandlers(deps: BackupHandlerDeps): Omit<Handlers['backups'], 'files' | 'download'> {
  const { clusters, audit, destinationStore: store, destinations, backupStore } = deps
  const recordAudit = (
    caller: Caller,
    auditAction: string,
    target: string,
    text: string,
    connection?: ActionTools['connection'],
  ): void => {
    addAuditEntry(audit, caller, connection ?? null, { what: auditAction, target, text })
  }
  const listDestinationStates = (caller: Caller): DestinationState[] =>
    store.list().map((each) => {
      const stored = backupStore
        .listCached()
        .filter(({ destination, fileProblem }) => destination === each.name && fileProblem !== 'missing')
      const storedBytes = stored.reduce((sum, backup) => sum + backup.storedBytes, 0)
      const incrementalCopies = stored.filter(({ restic }) => restic !== undefined).length
      const counts = {
        copies: stored.length,
        storedBytes,
        ...(incrementalCopies > 0 && { incrementalCopies }),
      }
      const ssh = each.place.kind === 'ssh' && { savedSecrets: destinations.listSavedSecrets(each) }
      const lacksPassphrase = destinations.lacksPassphrase(each) || undefined
      const rules = caller.access?.clusters ? undefined : [...deps.findRulesUsing(each.name)]
      return visibleDestination({ ...each, ...counts, ...ssh, lacksPassphrase, rules }, caller)
    })
  const buildResponse = (
    connectionId: string,
    caller: Caller,
    snapshot: DataSnapshot,
    isComplete: boolean,
  ): BackupOverview => {
    const swarm = clusters.connection(connectionId)
    const canSeeAllClusters = (caller.access?.clusters ?? null) === null
    const visible = backupStore.listCached().filter((backup) => canSeeAllClusters || belongsTo(backup, swarm))
    const others = clusters.all().filter(({ id }) => id !== connectionId)
    return {
      nodes: [...snapshot.nodes],
      data: getBackupStatuses(
        swarm,
        others,
        snapshot,
        visible,
        deps.rules(connectionId),
        clusters.snapshot(connectionId),
      ),
      unsupported: [...snapshot.unsupported],
      destinations: listDestinationStates(caller),
      ended: isComplete,
    }
  }
  return {
    read: async function* ({ connectionId, sizes = false }, { signal, caller }) {
      const { id, name } = clusters.connection(connectionId)
      const engine = await clusters.engine(connectionId, signal)
      const state = await clusters.get(connectionId).feed.synced(signal)
      const pendingListings = new Map(
        store.list().map((each) => {
          // Ignore errors here. `list` stores the error with the destination, so it appears in the response.
          const listing = backupStore.list(each.name, signal).then(
            () => each.name,
            () => each.name,
          )
          return [each.name, listing]
        }),
      )
      let snapshot: DataSnapshot = { nodes: [], data: [], unsupported: [], ended: false }
      for await (snapshot of readData({ engine, state, tools: deps.tools({ id, name }) }, sizes, signal))
        yield buildResponse(connectionId, caller, snapshot, false)
      while (pendingListings.size > 0) {
        pendingListings.delete(await Promise.race(pendingListings.values()))
        signal.throwIfAborted()
        if (pendingListings.size > 0) yield buildResponse(connectionId, caller, snapshot, false)
      }
      yield buildResponse(connectionId, caller, snapshot, true)
    },
    newest: async ({ connectionId }) =>
      findNewestBackups(backupStore.listCached(), clusters.connection(connectionId)),
    definitions: async ({ connectionId, destination }, { signal, caller }) => {
      const swarm = clusters.connection(connectionId)
      const { definitions } = deps.tools(swarm)
      const deadline = withTimeout(signal, LIST_TIMEOUT_MS)
      // When listing all destinations, skip any that fail. `list` stores the error with the destination.
      const lists = await Promise.all(
        destination === undefined
          ? store.list().map(({ name }) => definitions.list(name, deadline).catch(() => []))
          : [definitions.list(destination, signal)],
      )
      return lists
        .flat()
        .filter((each) => (caller.access?.clusters ?? null) === null || belongsTo(each, swarm))
        .sort((a, b) => b.createdAt.localeCompare(a.createdAt))
    },
    measureHostPath: async ({ connectionId, node: reference, path }, { signal }) => {
      const tools = deps.tools(clusters.connection(connectionId))
      const state = await clusters.get(connectionId).feed.synced(signal)
      const [node] = resolveNodes(state, [reference])
      if (node === undefined) throw new AppError('engine.notFound', 'No node is ready.')
      return measureHostPath(
        await tools.nodeHost(node.id, signal),
        path,
        [...state.services.values()],
        signal,
      )
    },
    previewData: async ({ connectionId, action }, { signal }) => {
      const tools = deps.tools(clusters.connection(connectionId))
      const engine = await clusters.engine(connectionId, signal)
      return describePlan(await readPlan(action, { engine, tools, signal }), action)
    },
    previewRetention: async ({ connectionId, ruleId, nextAt, action }, { signal, caller }) => {
      const connection = clusters.connection(connectionId)
      const engine = await clusters.engine(connectionId, signal)
      // Evaluate retention as of the rule's next run, because more backups may have expired by then.
      const runsAt = new Date(Math.max(Date.now(), nextAt === null ? 0 : Date.parse(nextAt)))
      const ruleBackups = createScopedBackups(
        {
          store: backupStore,
          definitions: deps.tools(connection).definitions,
          swarm: () => clusters.connection(connectionId),
          pruneRepository: (repository, node, each) =>
            pruneRepository(repository, node, deps.tools(connection), each),
          log: deps.log,
          now: () => runsAt,
        },
        { ...caller, ruleId },
      )
      const tools = { ...deps.tools(connection), caller: { ...caller, ruleId }, storedBackups: ruleBackups }
      return previewRetention(action, { engine, tools, signal }, runsAt)
    },
    acceptSize: async ({ connectionId, dataId }, { signal, caller }) => {
      const connection = clusters.connection(connectionId)
      if (connection.readOnly)
        throw new AppError(
          'connection.readOnly',
          `${connection.name} is read-only, so its backups cannot be changed.`,
        )
      const ownBackups = backupStore
        .listCached()
        .filter((backup) => belongsTo(backup, connection) && dataIdOfBackup(backup) === dataId)
      if (ownBackups[0] === undefined)
        throw new AppError(
          'backup.notFound',
          `${connection.name} has no backup with the data id ${dataId}.`,
          {
            field: 'dataId',
            hint: 'Use a dataId from the list of backups.',
          },
        )
      for (const series of Map.groupBy(ownBackups, ({ destination }) => destination).values()) {
        const newest = series.find(({ fileProblem }) => fileProblem === undefined)
        if (newest === undefined) continue
        const others = backupStore.listCached().filter((each) => each.destination === newest.destination)
        const drops = [...findSizeDrops(series), ...findDropsFromOtherNodes(series, others, () => false)]
        if (drops.length === 0) continue
        await backupStore.updateManifest(newest, { sizeAcceptedAt: newest.createdAt }, signal)
        recordAudit(
          caller,
          'backup.acceptSize',
          newest.name,
          `accepted the size of its backup in ${newest.destination}`,
          connection,
        )
      }
    },
    destinations: async (_, { caller }) => listDestinationStates(caller),
    saveDestination: async ({ isNew, ...draft }, { signal, caller }) => {
      const saved = await destinations.save(draft, isNew, signal)
      recordAudit(
        caller,
        'destination.save',
        saved.name,
        `${isNew ? 'added' : 'changed'} the backup destination`,
      )
      return saved
    },
    removeDestination: async ({ name }, { caller }) => {
      const rules = deps.findRulesUsing(name)
      if (rules.length > 0)
        throw new AppError(
          'object.inUse',
          `${name} is used by the backup ${rules.length === 1 ? 'rule' : 'rules'} ${rules.map((rule) => `“${rule}”`).join(', ')}.`,
          {
            hint: 'On the Automation page, first remove each rule that uses this destination.',
          },
        )
      await destinations.remove(name)
      recordAudit(
        caller,
        'destination.remove',
        name,
        'removed the backup destination; its backups were not deleted',
      )
    },
  }
}
