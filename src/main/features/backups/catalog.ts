// A set of backup destinations, with the backups stored there and their problems.
import type { DatabaseSync } from 'node:sqlite'
import { backUpData } from '../../../shared/actions/backups.ts'
import type { Action } from '../../../shared/actions/index.ts'
import { AppError } from '../../../shared/errors.ts'
import { isAvailable } from '../../../shared/model/backupReading.ts'
import type { Operation } from '../../../shared/model/operation.ts'
import type { ActionTools, GetTools } from '../../core/actions/tools.ts'
import type { Core } from '../../core/core.ts'
import type { Lease } from '../../core/store/lease.ts'
import { startPeriodicJob } from '../../core/jobs/periodicJob.ts'
import type { Failure } from '../alerts/index.ts'
import { backupProblems, type BackupProblem } from './backedData.ts'
import type { KeptCopy } from './copies.ts'
import { tellCoverage } from './coverage.ts'
import { tidyCutOff } from './tidyCutOff.ts'
import { destinationBook } from './destinationBook.ts'
import { maskError } from './destinationPrivacy.ts'
import { Destinations } from './destinations.ts'
import { backupsHandlers } from './handlers.ts'
import { belongsTo, claimLegacyBackups, dataIdOfCopy } from './identity.ts'
import { keptCopies } from './keptCopies.ts'
import { swarmCopies } from './swarmCopies.ts'
import type { BackupTools } from './tools.ts'

const DESTINATION_CHECK_INTERVAL_MS = 30 * 60_000

const PROBLEM_TITLES: Readonly<Record<BackupProblem['state'], (name: string) => string>> = {
  damaged: (name) => `The newest backup of ${name} is damaged`,
  untrusted: (name) => `A backup of ${name} could not be restored`,
  undersized: (name) => `A backup of ${name} is empty or much smaller than before`,
}

export interface BackupsFeatureDeps {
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
  { deps, store, clusters, openHost }: Core,
  { tools, rules }: BackupsFeatureDeps,
  database: DatabaseSync,
  serves: (connection: { readonly demo: boolean }) => boolean,
) {
  const book = destinationBook(database)
  const destinations = new Destinations({
    book,
    secrets: store.secrets,
    openHost,
    homeDir: deps.homeDir,
    fetch: deps.fetch ?? fetch,
  })
  const copies = keptCopies({ book, destinations, log: deps.log })
  const extendTools = (common: ActionTools): BackupTools => ({
    ...common,
    copies: swarmCopies(
      { store: copies, swarm: () => clusters.connection(common.connection.id), log: deps.log },
      common.caller,
    ),
  })
  const backupsOf = ({ actions }: ScheduledRule) =>
    actions.flatMap((action) => backUpData.schema.safeParse(action).data ?? [])
  const handlers = backupsHandlers({
    clusters,
    audit: store.audit,
    tools: (connection) => extendTools(tools(connection)),
    book,
    destinations,
    copies,
    log: deps.log,
    rules: (connectionId) =>
      rules(connectionId).flatMap((rule) =>
        backupsOf(rule).map(({ sources, stack }) => ({ ...rule, sources, stack })),
      ),
    rulesTo: (destination) =>
      clusters
        .all()
        .filter(serves)
        .flatMap(({ id }) => rules(id))
        .flatMap((rule) =>
          backupsOf(rule).some((each) => each.destination === destination) ? rule.name : [],
        ),
  })
  /**
   * Covers destinations that hold this cluster's backups or that its rules use. A destination is skipped if one
   * of those rules failed, because that failure is already reported.
   */
  const destinationFailures = (connectionId: string, stored: readonly KeptCopy[]): Failure[] => {
    const wanted = rules(connectionId).flatMap((rule) =>
      backupsOf(rule).map(({ destination }) => ({ destination, failed: rule.failed !== null })),
    )
    return book.list().flatMap((saved): Failure[] => {
      const { name, problem } = saved
      const own = wanted.filter(({ destination }) => destination === name)
      if (problem === null || own.some(({ failed }) => failed)) return []
      if (own.length === 0 && !stored.some(({ destination }) => destination === name)) return []
      return [
        {
          about: `destination ${name}`,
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
  const failures = (connectionId: string): Failure[] => {
    const swarm = clusters.connection(connectionId)
    const stored = copies.known().filter((copy) => belongsTo(copy, swarm))
    const problems = [...Map.groupBy(stored, dataIdOfCopy)].flatMap(([dataId, series]) => {
      const name = series[0]?.name ?? ''
      return backupProblems(series).map(({ state, why }): Failure => ({
        about: `backup ${state} ${dataId}`,
        what: 'automation',
        target: name,
        text: PROBLEM_TITLES[state](name),
        because: why,
        isBackup: true,
      }))
    })
    return [...destinationFailures(connectionId, stored), ...problems]
  }
  const claimLegacy = (): void => {
    const unclaimed = copies.known().filter(({ swarmId }) => swarmId === undefined)
    for (const [name, stored] of Map.groupBy(unclaimed, ({ destination }) => destination)) {
      const claims = claimLegacyBackups(stored, clusters.all())
      // Saving calls this function again, which may already have claimed the backups at this destination.
      const saved = claims.length === 0 ? undefined : book.list().find((each) => each.name === name)
      const owners = saved?.legacyOwners ?? []
      const added = claims.filter(({ cluster }) => !owners.some((owner) => owner.cluster === cluster))
      if (saved !== undefined && added.length > 0)
        book.save({ ...saved, legacyOwners: [...owners, ...added] })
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
        // Each result is saved with its destination. Not awaited, so that one slow destination does not delay the others.
        for (const { name } of book.list()) copies.list(name, signal).catch(() => {})
      },
    })
  const stops = [
    clusters.onChange(claimLegacy),
    book.onChange(claimLegacy),
    tellCoverage({ clusters, book, store: copies, serves }),
  ]
  return {
    extendTools,
    handlers,
    book,
    failures,
    background,
    /** Cleans up after operations that were interrupted when a previous process exited. */
    cutOff: (left: ReadonlyArray<{ readonly operation: Operation }>) => {
      const own = left.filter(({ operation }) => operation.action.kind.startsWith('backup.'))
      const ids = new Set(own.map(({ operation }) => operation.connectionId))
      if (ids.size > 0) stops.push(tidyCutOff(ids, { clusters, tools, log: deps.log }))
    },
    close: () => {
      stops.forEach((stop) => stop())
      return destinations.close()
    },
  }
}
