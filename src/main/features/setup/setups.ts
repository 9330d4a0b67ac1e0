// Creates, lists, watches and deletes the setups in the database.
import { AppError } from '../../../shared/errors.ts'
import type { Connection } from '../../../shared/model/connection.ts'
import type { Setup, SetupSummary } from '../../../shared/model/setup.ts'
import { changesOf } from '../../core/jobs/changesOf.ts'
import { thisProgram } from '../../core/store/program.ts'
import { owners } from '../../core/store/secrets.ts'
import { startPeriodicJob } from '../../core/jobs/periodicJob.ts'
import type { ChoicesPatch } from './choices.ts'
import { forgetLogins } from './doneLogins.ts'
import { emptyDocument, type SetupDocument } from './setupDocument.ts'
import { freeName, type SetupParts } from './setupParts.ts'
import { SetupSession } from './setupSession.ts'

const quietMs = 100
/** How often to check for changes made by another process. */
const foreignMs = 1000

/** Methods that take an ID throw `setup.notFound`. They are documented in shared/contract/setup.ts. */
export class Setups {
  readonly #parts: SetupParts
  readonly #sessions = new Map<string, SetupSession>()

  constructor(parts: Omit<SetupParts, 'program' | 'busyPlaces'>) {
    this.#parts = { ...parts, program: thisProgram(), busyPlaces: (except) => this.#busyPlaces(except) }
    // Earlier releases kept the passwords of finished setups.
    for (const document of parts.table.all()) forgetLogins(parts, document)
  }

  /** Finished setups are listed only while they store an unlock key. */
  list(): SetupSummary[] {
    return this.#parts.table
      .all()
      .map(({ id }) => this.session(id).summary)
      .filter(({ state, holdsKey }) => state !== 'done' || holdsKey)
      .sort((a, b) => b.updatedAt.localeCompare(a.updatedAt))
  }

  async create(connectionId: string | undefined): Promise<Setup> {
    const { clusters, table } = this.#parts
    const joined = connectionId === undefined ? null : clusters.connection(connectionId)
    if (joined !== null) refuseReadOnly(joined)
    // Start loading the cluster state, which provides the number of managers.
    if (joined !== null) clusters.get(joined.id)
    const empty = emptyDocument(joined?.name ?? freeName(clusters.all(), 'New swarm'), joined?.id ?? null)
    table.add(joined === null ? empty : await this.#withLoginOf(joined, empty))
    return this.session(empty.id).setup
  }

  /** New servers usually have the same login as existing ones, so the connection's login is the default. */
  async #withLoginOf({ id, endpoint }: Connection, document: SetupDocument): Promise<SetupDocument> {
    if (endpoint.kind !== 'ssh') return document
    const { user, port, auth, jump } = endpoint
    const choices = { ...document.choices, shared: { user, port, auth, jump } }
    const { secrets } = this.#parts
    await secrets.keepAll(owners.setup(document.id, null), secrets.of(id, endpoint))
    return { ...document, choices }
  }

  get(id: string): Setup {
    return this.session(id).setup
  }

  async change(id: string, choices: ChoicesPatch): Promise<Setup> {
    await this.session(id).change(choices)
    return this.get(id)
  }

  async remove(id: string): Promise<void> {
    const session = this.session(id)
    session.state.refuseRunning()
    await session.close()
    this.#parts.table.remove(id)
    this.#sessions.delete(id)
    this.#parts.secrets.forgetFamily(`setup:${id}:`)
  }

  async *watch(id: string, signal: AbortSignal): AsyncGenerator<Setup> {
    const session = this.session(id)
    let seen = ''
    const subscribe = (listener: () => void): (() => void) => {
      const unsubscribe = session.state.onChange(listener)
      // Another process may have changed the setup.
      const stopPolling = startPeriodicJob({
        intervalMs: foreignMs,
        log: this.#parts.log,
        failureMessage: 'A setup could not be read',
        run: () => {
          if (this.#changedAt(id) !== seen) listener()
        },
      })
      return () => {
        unsubscribe()
        stopPolling()
      }
    }
    for await (const _ of changesOf(subscribe, signal, quietMs)) {
      seen = this.#changedAt(id)
      yield this.get(id)
    }
  }

  unlockKey(id: string): string {
    const { connectionId } = this.#parts.table.read(id)
    const saved = this.#parts.clusters.all().find((connection) => connection.id === connectionId)
    if (saved?.readOnly === true) {
      throw new AppError(
        'connection.readOnly',
        `The unlock key is not available because ${saved.name} is read-only.`,
      )
    }
    return this.#parts.secrets.one(owners.setupSwarm(id)) ?? ''
  }

  session(id: string): SetupSession {
    this.#parts.table.read(id)
    const known = this.#sessions.get(id)
    if (known !== undefined) return known
    const session = new SetupSession(this.#parts, id)
    this.#sessions.set(id, session)
    return session
  }

  async close(): Promise<void> {
    await Promise.all([...this.#sessions.values()].map((session) => session.close()))
  }

  #changedAt(id: string): string {
    try {
      return this.#parts.table.read(id).updatedAt
    } catch {
      return 'gone'
    }
  }

  #busyPlaces(except: string): ReadonlyMap<string, string> {
    const others = [...this.#sessions].filter(([id]) => id !== except)
    return new Map(
      others.flatMap(([id, session]) =>
        session.runner.placesInUse.map((place) => [place, this.#parts.table.read(id).choices.name] as const),
      ),
    )
  }
}

const refuseReadOnly = ({ name, readOnly }: Connection): void => {
  if (readOnly)
    throw new AppError('connection.readOnly', `Servers cannot be added because ${name} is read-only.`)
}
