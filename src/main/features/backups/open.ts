// Backups of volumes and databases, and where their copies are kept.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { DatabaseSync } from 'node:sqlite'
import { backUpData } from '../../../shared/actions/backups.ts'
import type { Action } from '../../../shared/actions/index.ts'
import type { Caller, Handlers } from '../../../shared/contract/index.ts'
import { AppError } from '../../../shared/errors.ts'
import { isAvailable } from '../../../shared/model/backupReading.ts'
import type { Operation } from '../../../shared/model/operation.ts'
import type { ActionTools } from '../../core/actions/accepted.ts'
import type { Failure } from '../alerts/failures.ts'
import type { Core } from '../../core/core.ts'
import { backupProblems, type BackupProblem } from './backedData.ts'
import type { Copies, KeptCopy } from './copies.ts'
import { passingDatabase } from '../../core/store/database.ts'
import type { Lease } from '../../core/store/lease.ts'
import { tellCoverage } from './coverage.ts'
import { tidyCutOff } from './tidyCutOff.ts'
import { destinationBook } from './destinationBook.ts'
import { maskError } from './destinationPrivacy.ts'
import { Destinations, marker } from './destinations.ts'
import { backupsHandlers } from './handlers.ts'
import { belongsTo, claimLegacyBackups, dataIdOfCopy } from './identity.ts'
import { keptCopies } from './keptCopies.ts'
import { swarmCopies } from './swarmCopies.ts'

declare module '../../core/actions/accepted.ts' {
  interface ActionTools {
    readonly copies: Copies
  }
}

/** Destinations are looked at so often, whether somebody looks or not. */
const lookEveryMs = 30 * 60_000

const PROBLEM_TITLES: Readonly<Record<BackupProblem['state'], (name: string) => string>> = {
  damaged: (name) => `The newest backup of ${name} is damaged`,
  untrusted: (name) => `A backup of ${name} could not be restored`,
  undersized: (name) => `A backup of ${name} is empty or much smaller than before`,
}

interface Parts {
  readonly tools: (connection: ActionTools['connection']) => ActionTools
  /** Of one cluster, or of all. */
  readonly rules: (connectionId?: string) => readonly ScheduledRule[]
}

/** A rule of Automation that is switched on. */
interface ScheduledRule {
  readonly name: string
  readonly actions: readonly Action[]
  /** The last two times that it was due, the latest first; none where it follows no clock. */
  readonly due: readonly Date[]
  /** Why its last run failed; null where it did not. */
  readonly failed: string | null
}

/** The only destination of the demo: a temporary folder. */
export const DEMO_DESTINATION = 'Demo disk'

/** The demo has its own catalog in memory. It cannot use the user's destinations, and other clusters never see its backups. */
export function openBackups(core: Core, parts: Parts) {
  const { deps, store, clusters } = core
  // Without background work, as in tests, the demo stands for an ordinary cluster.
  const isSeparate = ({ demo }: { readonly demo: boolean }): boolean =>
    demo && deps.worksInBackground === true
  const isDemo = (connectionId: string | undefined): boolean =>
    connectionId !== undefined && isSeparate(clusters.connection(connectionId))
  const real = openCatalog(core, parts, store.database, (connection) => !isSeparate(connection))
  const openDemo = () => {
    const database = passingDatabase()
    const catalog = openCatalog(core, parts, database, isSeparate)
    const path = mkdtempSync(join(tmpdir(), 'swarmdeck-demo-backups-'))
    // Synchronous, because the action that needs the destination may already be running.
    writeFileSync(join(path, marker), '')
    const place = { kind: 'folder', path } as const
    catalog.book.save({ name: DEMO_DESTINATION, place, encrypted: false, seenAt: null, problem: null })
    const close = (): Promise<void> => {
      try {
        rmSync(path, { recursive: true, force: true })
      } catch (error) {
        deps.log('warn', 'The backups of the demo could not be removed', { error: String(error) })
      }
      return catalog.close()
    }
    return { ...catalog, close }
  }
  let demo: ReturnType<typeof openDemo> | undefined
  const catalogOf = (connectionId: string | undefined) =>
    isDemo(connectionId) ? (demo ??= openDemo()) : real
  const handlers: Handlers['backups'] = {
    ...real.handlers,
    read: (input, context) => catalogOf(input.connectionId).handlers.read(input, context),
    newest: async (input, context) => catalogOf(input.connectionId).handlers.newest(input, context),
    previewRetention: async (input, context) =>
      catalogOf(input.connectionId).handlers.previewRetention(input, context),
    acceptSize: async (input, context) => catalogOf(input.connectionId).handlers.acceptSize(input, context),
    destinations: async (input, context) =>
      catalogOf(input?.connectionId).handlers.destinations(input, context),
  }
  return {
    tools: (connection: ActionTools['connection'], caller: Caller) =>
      catalogOf(connection.id).tools(connection, caller),
    handlers: { backups: handlers },
    failures: (connectionId: string) => (isDemo(connectionId) ? demo : real)?.failures(connectionId) ?? [],
    background: real.background,
    cutOff: real.cutOff,
    close: () => Promise.all([real.close(), demo?.close()]),
  }
}

function openCatalog(
  { deps, store, clusters, openHost }: Core,
  { tools, rules }: Parts,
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
  const toolsOf = ({ id }: ActionTools['connection'], caller: Caller): { readonly copies: Copies } => ({
    copies: swarmCopies({ store: copies, swarm: () => clusters.connection(id), log: deps.log }, caller),
  })
  const backupsOf = ({ actions }: ScheduledRule) =>
    actions.flatMap((action) => backUpData.schema.safeParse(action).data ?? [])
  const handlers = backupsHandlers({
    clusters,
    audit: store.audit,
    tools,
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
  /** Those that hold backups of this cluster, or are to. Where a rule failed for it, that is told. */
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
            : `Backups cannot be kept in ${name}`,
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
  const background = (lease: Lease): (() => void) => {
    const stop = new AbortController()
    const look = (): void => {
      if (!lease.held) return
      // How it went is noted with the destination.
      for (const { name } of book.list()) copies.list(name, stop.signal).catch(() => {})
    }
    const timer = setInterval(look, lookEveryMs).unref()
    return () => {
      clearInterval(timer)
      stop.abort()
    }
  }
  const stops = [
    clusters.onChange(claimLegacy),
    book.onChange(claimLegacy),
    tellCoverage({ clusters, book, store: copies, serves }),
  ]
  return {
    tools: toolsOf,
    handlers,
    book,
    failures,
    background,
    /** Takes what was cut off when an earlier program ended. */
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
