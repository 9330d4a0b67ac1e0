// Handlers for a cluster's backups and for destinations. Changes are written to the audit log.
import type { Caller, Handlers } from '../../../shared/contract/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { BackupsReading, DestinationState } from '../../../shared/model/backupReading.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import type { Log } from '../../core/deps.ts'
import type { Clusters } from '../../core/state/clusters.ts'
import type { AuditLog } from '../../core/store/auditLog.ts'
import { backedData, type BackupRule } from './backedData.ts'
import type { BackupStore } from './copies.ts'
import { newestBackups } from './coverage.ts'
import type { DestinationBook } from './destinationBook.ts'
import { visibleDestination } from './destinationPrivacy.ts'
import type { Destinations } from './destinations.ts'
import type { DataReading } from './findData.ts'
import { belongsTo, dataIdOfCopy } from './identity.ts'
import { previewRetention } from './previewBackup.ts'
import { readData } from './readData.ts'
import { sizeDrops } from './retention.ts'
import { swarmCopies } from './swarmCopies.ts'
import type { BackupTools } from './tools.ts'

interface Parts {
  readonly clusters: Clusters
  readonly audit: Pick<AuditLog, 'add'>
  readonly tools: (connection: ActionTools['connection']) => BackupTools
  readonly book: DestinationBook
  readonly destinations: Destinations
  readonly copies: BackupStore
  readonly log: Log
  readonly rules: (connectionId: string) => readonly BackupRule[]
  /** Names of the rules, in any cluster, that back up to the destination. */
  readonly rulesTo: (destination: string) => readonly string[]
}

export function backupsHandlers(parts: Parts): Handlers['backups'] {
  const { clusters, audit, book, destinations, copies } = parts
  const record = (
    caller: Caller,
    what: string,
    target: string,
    text: string,
    connection?: ActionTools['connection'],
  ): void => {
    audit.add({
      connectionId: connection?.id ?? null,
      connectionName: connection?.name ?? '',
      who: caller.user,
      via: caller.via,
      what,
      target,
      text,
      command: null,
      outcome: 'done',
      detail: '',
    })
  }
  const states = (caller: Caller): DestinationState[] =>
    book.list().map((each) => {
      const stored = copies
        .known()
        .filter(({ destination, fileProblem }) => destination === each.name && fileProblem !== 'missing')
      const storedBytes = stored.reduce((sum, copy) => sum + copy.storedBytes, 0)
      return visibleDestination({ ...each, copies: stored.length, storedBytes }, caller)
    })
  const reading = (
    connectionId: string,
    caller: Caller,
    found: DataReading,
    ended: boolean,
  ): BackupsReading => {
    const swarm = clusters.connection(connectionId)
    const isForAll = (caller.access?.clusters ?? null) === null
    const seen = copies.known().filter((copy) => isForAll || belongsTo(copy, swarm))
    const others = clusters.all().filter(({ id }) => id !== connectionId)
    return {
      nodes: [...found.nodes],
      data: backedData(swarm, others, found, seen, parts.rules(connectionId)),
      unsupported: [...found.unsupported],
      destinations: states(caller),
      ended,
    }
  }
  return {
    read: async function* ({ connectionId }, { signal, caller }) {
      const { id, name } = clusters.connection(connectionId)
      const engine = await clusters.engine(connectionId, signal)
      const state = await clusters.get(connectionId).feed.synced(signal)
      const asked = new Map(
        book.list().map((each) => {
          // The result is recorded on the destination.
          const listed = copies.list(each.name, signal).then(
            () => each.name,
            () => each.name,
          )
          return [each.name, listed]
        }),
      )
      let found: DataReading = { nodes: [], data: [], unsupported: [], ended: false }
      for await (found of readData({ engine, state, tools: parts.tools({ id, name }) }, false, signal))
        yield reading(connectionId, caller, found, false)
      while (asked.size > 0) {
        asked.delete(await Promise.race(asked.values()))
        signal.throwIfAborted()
        if (asked.size > 0) yield reading(connectionId, caller, found, false)
      }
      yield reading(connectionId, caller, found, true)
    },
    newest: async ({ connectionId }) => newestBackups(copies.known(), clusters.connection(connectionId)),
    previewRetention: async ({ connectionId, ruleId, nextAt, action }, { signal, caller }) => {
      const connection = clusters.connection(connectionId)
      const engine = await clusters.engine(connectionId, signal)
      // More backups may have passed the age limit by the time of the run.
      const runsAt = new Date(Math.max(Date.now(), nextAt === null ? 0 : Date.parse(nextAt)))
      const ofRule = swarmCopies(
        { store: copies, swarm: () => clusters.connection(connectionId), log: parts.log, now: () => runsAt },
        { ...caller, ruleId },
      )
      return previewRetention(action, {
        engine,
        tools: { ...parts.tools(connection), copies: ofRule },
        signal,
      })
    },
    acceptSize: async ({ connectionId, dataId }, { signal, caller }) => {
      const connection = clusters.connection(connectionId)
      if (connection.readOnly)
        throw new AppError(
          'connection.readOnly',
          `${connection.name} is read-only, so its backups cannot be changed.`,
        )
      const own = copies
        .known()
        .filter((copy) => belongsTo(copy, connection) && dataIdOfCopy(copy) === dataId)
      if (own[0] === undefined)
        throw new AppError(
          'backup.notFound',
          `${connection.name} has no backup with the data id ${dataId}.`,
          {
            field: 'dataId',
            hint: 'Use a dataId from the list of backups.',
          },
        )
      for (const series of Map.groupBy(own, ({ destination }) => destination).values()) {
        const newest = series.find(({ fileProblem }) => fileProblem === undefined)
        if (newest === undefined || sizeDrops(series).length === 0) continue
        await copies.amend(newest, { sizeAcceptedAt: newest.createdAt }, signal)
        record(
          caller,
          'backup.acceptSize',
          newest.name,
          `accepted the size of its backup in ${newest.destination}`,
          connection,
        )
      }
    },
    destinations: async (_, { caller }) => states(caller),
    saveDestination: async ({ isNew, ...draft }, { signal, caller }) => {
      const saved = await destinations.save(draft, isNew, signal)
      record(caller, 'destination.save', saved.name, `${isNew ? 'added' : 'changed'} the backup destination`)
      return saved
    },
    removeDestination: async ({ name }, { caller }) => {
      const rules = parts.rulesTo(name)
      if (rules.length > 0)
        throw new AppError(
          'object.inUse',
          `${rules.map((rule) => `“${rule}”`).join(', ')} back${rules.length === 1 ? 's' : ''} up to ${name}.`,
          {
            hint: 'Remove the rule in Automation first.',
          },
        )
      await destinations.remove(name)
      record(
        caller,
        'destination.remove',
        name,
        'removed the backup destination; its backups were not deleted',
      )
    },
  }
}
