// Creates, lists, watches and deletes setups. A setup creates a swarm or adds servers to an existing swarm.
import { AppError } from '#shared/errors.ts'
import type { Connection } from '#shared/model/connection.ts'
import type { Setup, SetupSummary } from '#shared/model/setup/setup.ts'
import { routeForEndpoint } from '#shared/model/setup/setupChoices.ts'
import { isInLocalVm } from '#shared/swarm/capabilities.ts'
import { watchChanges } from '#core/jobs/watchChanges.ts'
import { createInstanceId } from '#core/store/processInstance.ts'
import { owners } from '#core/store/secrets.ts'
import { startPeriodicJob } from '#core/jobs/periodicJob.ts'
import type { ChoicesPatch } from './validateChoices.ts'
import { deleteFinishedCredentials } from './credentialCleanup.ts'
import { emptyDocument, type SetupDocument } from './setupDocument.ts'
import { findUnusedName, type SetupDeps } from './setupDeps.ts'
import { SetupSession } from './setupSession.ts'

const WATCH_THROTTLE_MS = 100
/** How often to check for changes made by another process. */
const POLL_INTERVAL_MS = 1000

/**
 * A method that takes an ID throws AppError `setup.notFound` if the ID is unknown. See
 * shared/contract/setup.ts for each method's documentation.
 */
export class SetupManager {
  readonly #deps: SetupDeps
  readonly #sessions = new Map<string, SetupSession>()

  constructor(deps: Omit<SetupDeps, 'processId' | 'busyEndpoints'>) {
    this.#deps = {
      ...deps,
      processId: createInstanceId(),
      busyEndpoints: (except) => this.#busyEndpoints(except),
    }
    // Earlier releases did not delete a setup's passwords when it finished, so clean them up at startup.
    for (const document of deps.table.all()) deleteFinishedCredentials(deps, document)
  }

  /** Lists unfinished setups, plus finished setups that still hold an unlock key. */
  list(): SetupSummary[] {
    return this.#deps.table
      .all()
      .map(({ id }) => this.session(id).summary)
      .filter(({ state, holdsKey }) => state !== 'done' || holdsKey)
      .sort((a, b) => b.updatedAt.localeCompare(a.updatedAt))
  }

  async create(connectionId: string | undefined, withServerOf?: string): Promise<Setup> {
    const { clusters, table } = this.#deps
    const existing = connectionId === undefined ? null : clusters.connection(connectionId)
    if (existing !== null) assertWritable(existing)
    // Start loading the cluster state now, because the setup needs to know how many managers the swarm has.
    if (existing !== null) clusters.get(existing.id)
    const empty = emptyDocument(
      existing?.name ?? findUnusedName(clusters.all(), 'My swarm'),
      existing?.id ?? null,
    )
    table.add(
      existing === null
        ? await this.#withServerOf(withServerOf, empty)
        : await this.#withSshAccountOf(existing, this.#withTestImageOf(existing, empty)),
    )
    return this.session(empty.id).setup
  }

  /**
   * Reuses the network test image from the cluster's last successful setup, because the nodes may be unable
   * to pull the default image from Docker Hub.
   */
  #withTestImageOf({ id }: Connection, document: SetupDocument): SetupDocument {
    const lastTestedSetup = this.#deps.table
      .all()
      .findLast(
        ({ connectionId, ended, choices }) =>
          connectionId === id && ended === 'done' && choices.verifyImage !== null,
      )
    const { verifyImage } = (lastTestedSetup ?? document).choices
    return { ...document, choices: { ...document.choices, verifyImage } }
  }

  /** Uses the connection's SSH account as the default, because new servers usually have the same account. */
  async #withSshAccountOf({ id, endpoint }: Connection, document: SetupDocument): Promise<SetupDocument> {
    if (endpoint.kind !== 'ssh') return document
    const { user, port, auth } = endpoint
    const jump = (await this.#deps.resolveJumpHosts?.(endpoint)) ?? endpoint.jump
    const choices = { ...document.choices, shared: { user, port, auth, jump } }
    const { secrets } = this.#deps
    await secrets.saveAll(owners.setup(document.id, null), secrets.forEndpoint(id, endpoint))
    return { ...document, choices }
  }

  /** Lists the connection's server first, if the setup can run commands on it. */
  async #withServerOf(connectionId: string | undefined, empty: SetupDocument): Promise<SetupDocument> {
    if (connectionId === undefined) return empty
    const { clusters, secrets } = this.#deps
    const connection = clusters.connection(connectionId)
    const { endpoint, readOnly, demo } = connection
    const way = routeForEndpoint(endpoint)
    if (way === null || readOnly || demo || isInLocalVm(endpoint, process.platform)) return empty
    const machine = { id: 'connected', way }
    const document = await this.#withSshAccountOf(connection, empty)
    await secrets.saveAll(owners.setup(document.id, machine.id), secrets.forEndpoint(connectionId, endpoint))
    return { ...document, choices: { ...document.choices, machines: [machine] } }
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
    session.state.assertNotRunning()
    await session.close()
    this.#deps.table.remove(id)
    this.#sessions.delete(id)
    this.#deps.secrets.forgetByPrefix(`setup:${id}:`)
  }

  async *watch(id: string, signal: AbortSignal): AsyncGenerator<Setup> {
    const session = this.session(id)
    let lastUpdatedAt = ''
    const subscribe = (listener: () => void): (() => void) => {
      const unsubscribe = session.state.onChange(listener)
      // Changes made by another process do not trigger `onChange`, so poll the database too.
      const stopPolling = startPeriodicJob({
        intervalMs: POLL_INTERVAL_MS,
        log: this.#deps.log,
        failureMessage: 'A setup could not be read',
        run: () => {
          if (this.#changedAt(id) !== lastUpdatedAt) listener()
        },
      })
      return () => {
        unsubscribe()
        stopPolling()
      }
    }
    for await (const _ of watchChanges(subscribe, signal, WATCH_THROTTLE_MS)) {
      lastUpdatedAt = this.#changedAt(id)
      yield this.get(id)
    }
  }

  unlockKey(id: string): string {
    const { connectionId } = this.#deps.table.read(id)
    const saved = this.#deps.clusters.all().find((connection) => connection.id === connectionId)
    if (saved?.readOnly === true) {
      throw new AppError(
        'connection.readOnly',
        `The unlock key is not available because ${saved.name} is read-only.`,
      )
    }
    return this.#deps.secrets.get(owners.setupSwarm(id)) ?? ''
  }

  session(id: string): SetupSession {
    this.#deps.table.read(id)
    const cached = this.#sessions.get(id)
    if (cached !== undefined) return cached
    const session = new SetupSession(this.#deps, id)
    this.#sessions.set(id, session)
    return session
  }

  async close(): Promise<void> {
    await Promise.all([...this.#sessions.values()].map((session) => session.close()))
  }

  #changedAt(id: string): string {
    try {
      return this.#deps.table.read(id).updatedAt
    } catch {
      return 'gone'
    }
  }

  #busyEndpoints(except: string): ReadonlyMap<string, string> {
    const others = [...this.#sessions].filter(([id]) => id !== except)
    return new Map(
      others.flatMap(([id, session]) =>
        session.runner.endpointsInUse.map((key) => [key, this.#deps.table.read(id).choices.name] as const),
      ),
    )
  }
}

const assertWritable = ({ name, readOnly }: Connection): void => {
  if (readOnly)
    throw new AppError('connection.readOnly', `Servers cannot be added because ${name} is read-only.`)
}
