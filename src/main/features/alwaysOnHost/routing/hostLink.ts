// Tracks whether the always-on host responds and which clusters it watches, and sends calls to it.
import { setMaxListeners } from 'node:events'
import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import type { Client } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { LinkState } from '#shared/model/connection.ts'
import { asAppError } from '#shared/rpc/dispatch.ts'
import { abortable } from '#shared/rpc/flowControl.ts'
import { NO_HOST, type ClusterHost } from '#shared/state/clusterHost.ts'
import { pause } from '#shared/util/pause.ts'
import type { Core } from '#core/core.ts'
import { FAILED_LOGIN_DELAY_MS, isFailedLogin } from '#core/jobs/retryPolicy.ts'
import { watchChanges } from '#core/jobs/watchChanges.ts'
import { storedDocument } from '#core/store/database.ts'
import { readStatus, type HostConnection } from '../hostConnection.ts'
import { withDeadline, type RemoteHost } from '../remoteHost.ts'

const PING_INTERVAL_MS = 10_000
/** A host that is silent for this long counts as unreachable. */
const SILENCE_TIMEOUT_MS = 6000
/** If a call takes longer than this, a ping checks that the host is still there. */
const SLOW_CALL_MS = 1000
const CALL_TIMEOUT_MS = 60_000
const MIN_RETRY_DELAY_MS = 250
const MAX_RETRY_DELAY_MS = 15_000

const watchedClusters = z.object({
  host: z.string(),
  connections: z.array(z.object({ id: z.string(), swarmId: z.string() })),
  version: z.string().optional(),
})

/** One period in which the host responds. */
export interface HostSession {
  readonly remote: RemoteHost
  readonly signal: AbortSignal
  ping(): Promise<void>
}

interface CallOptions {
  readonly signal?: AbortSignal
  /** For each request. A silent host is noticed much sooner. */
  readonly timeoutMs?: number
}

/** Connects on first use, and then stays connected. */
export class HostLink {
  /** Returns the host that a cluster's swarm names as its watcher. Call `notify` if the result changes. */
  findMarker: (connectionId: string) => { name: string; address: string } | null = () => null

  readonly #core: Pick<Core, 'store' | 'clusters'>
  readonly #connection: HostConnection
  readonly #isBusy: () => boolean
  readonly #document
  readonly #listeners = new Set<() => void>()
  #name: string | null
  #watched: z.infer<typeof watchedClusters> | null
  /** Why the host cannot reach a cluster, by its connection ID. */
  #problems = new Map<string, string | null>()
  #session: HostSession | null = null
  #error: AppError | null = null
  #running: AbortController | null = null
  #isClosed = false

  /** @param isBusy whether a move or an installation is using the connection */
  constructor(
    core: Pick<Core, 'store' | 'clusters' | 'wake'>,
    connection: HostConnection,
    isBusy: () => boolean,
  ) {
    this.#core = core
    this.#connection = connection
    this.#isBusy = isBusy
    this.#document = storedDocument(core.store.database, 'watched clusters', watchedClusters)
    this.#name = connection.chosen()?.name ?? null
    this.#watched = this.#document.read()
    connection.onChange(() => {
      this.#name = connection.chosen()?.name ?? null
      if (this.#name === null) this.#document.write((this.#watched = null))
      this.reconnect()
    })
    core.wake.onResume(() => void this.#session?.ping())
    let mapping = ''
    core.clusters.onChange(() => {
      if (this.#name === null || this.#isClosed) return
      const previous = mapping
      mapping = JSON.stringify(this.clusters())
      if (mapping !== previous) this.notify()
    })
  }

  /** Null if no host is configured. */
  get name(): string | null {
    return this.#name
  }

  get session(): HostSession | null {
    return this.#session
  }

  /** The clusters that both sides have, also while the host is away. */
  clusters(): Array<{ localId: string; remoteId: string }> {
    if (this.#watched === null || this.#watched.host !== this.#name) return []
    const { connections } = this.#watched
    return this.#core.clusters.all().flatMap(({ id, swarmId, demo }) => {
      const remote = connections.find((each) => each.swarmId === swarmId)
      return remote === undefined || demo ? [] : { localId: id, remoteId: remote.id }
    })
  }

  /** Includes the host's swarms that this computer has not saved. */
  countSwarms(): number {
    return new Set(this.#watched?.connections.map(({ swarmId }) => swarmId)).size
  }

  /** The host's version when it last responded. Undefined if that was before this computer stored versions. */
  get version(): string | undefined {
    return this.#watched?.version
  }

  remoteId(localId: string): string | null {
    return this.clusters().find((each) => each.localId === localId)?.remoteId ?? null
  }

  localId(remoteId: string): string | null {
    return this.clusters().find((each) => each.remoteId === remoteId)?.localId ?? null
  }

  /** The status for a cluster, or of the host itself if `connectionId` is omitted. */
  status(connectionId?: string): ClusterHost {
    this.#start()
    const name = this.#name
    const remoteId = connectionId === undefined ? '' : this.remoteId(connectionId)
    // Until the host has listed its clusters once, it may watch any of them.
    const mayWatch = () =>
      this.#watched?.host !== name &&
      this.#core.clusters.all().some(({ id, demo }) => id === connectionId && !demo)
    if (name === null || (remoteId === null && !mayWatch())) {
      const marker = connectionId === undefined ? null : this.findMarker(connectionId)
      return marker === null || marker.name === name
        ? NO_HOST
        : { ...marker, state: 'notAttached', reason: null }
    }
    if (this.#session !== null) {
      const reason = this.#problems.get(remoteId ?? '') ?? null
      return { state: reason === null ? 'connected' : 'clusterUnreachable', name, reason }
    }
    if (this.#error === null) return { state: 'connecting', name, reason: null }
    const { code, message } = this.#error
    return { state: code === 'host.otherVersion' ? 'outdated' : 'unreachable', name, reason: message }
  }

  /** Fires if a status or the list of clusters may have changed. Returns an unsubscribe function. */
  onChange(listener: () => void): () => void {
    this.#start()
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  notify(): void {
    if (!this.#isClosed) for (const listener of this.#listeners) listener()
  }

  /** Waits until the state is no longer `connecting`, which takes a few seconds at most. */
  async settled(signal = new AbortController().signal): Promise<void> {
    for await (const _ of watchChanges((listener) => this.onChange(listener), signal))
      if (this.#isClosed || this.status().state !== 'connecting') return
  }

  /**
   * Runs `task` once, and never repeats it.
   * @throws AppError `connection.notConnected` or `host.otherVersion` if nothing was sent, and `rpc.disconnected`
   * if the host may have received a request
   */
  async use<T>(
    task: (remote: RemoteHost) => Promise<T>,
    { signal, timeoutMs = CALL_TIMEOUT_MS }: CallOptions = {},
  ): Promise<T> {
    await this.settled(signal)
    const session = this.#session
    if (session === null) {
      if (this.#error?.code === 'host.otherVersion') throw this.#error
      throw new AppError(
        'connection.notConnected',
        `The always-on host ${this.#connection.require().name} is unreachable.`,
        {
          hint: 'Nothing was changed. Check that the host is running, then try again.',
        },
      )
    }
    const timer = setTimeout(() => void session.ping(), SLOW_CALL_MS)
    try {
      const combined = signal ? AbortSignal.any([signal, session.signal]) : session.signal
      return await task(withDeadline(session.remote, timeoutMs, combined))
    } catch (cause) {
      if (!session.signal.aborted) throw cause
      throw new AppError('rpc.disconnected', `The connection to ${session.remote.name} was lost.`, {
        hint: 'The host may have received the request. Check the result when it is back.',
        cause,
      })
    } finally {
      clearTimeout(timer)
    }
  }

  /** Like `use`, for a cluster. Throws AppError `engine.notFound` if the host does not watch it. */
  call<T>(
    connectionId: string,
    task: (client: Client, remoteId: string, remote: RemoteHost) => Promise<T>,
    options?: CallOptions,
  ): Promise<T> {
    return this.use((remote) => {
      const remoteId = this.remoteId(connectionId)
      if (remoteId !== null) return task(remote.client, remoteId, remote)
      throw new AppError('engine.notFound', `${remote.name} does not watch this cluster.`, {
        hint: 'Move the cluster in Settings ▸ Always-on host.',
      })
    }, options)
  }

  /** Call before a change. The host only knows whether its own connection is read-only. */
  assertWritable(connectionId: string): void {
    const { name, readOnly } = this.#core.clusters.connection(connectionId)
    if (readOnly) throw new AppError('connection.readOnly', `${name} is read-only.`)
  }

  /** Connects again without waiting for the next retry. */
  reconnect(): void {
    if (this.#running === null) return
    this.#running.abort()
    this.#running = null
    this.#set(null, null)
    this.#start()
  }

  close(): void {
    this.#isClosed = true
    this.#session = null
    this.#running?.abort()
  }

  #start(): void {
    if (this.#running !== null || this.#isClosed) return
    this.#running = new AbortController()
    if (this.#name !== null) void this.#stayConnected(this.#name, this.#running.signal)
  }

  #set(session: HostSession | null, error: AppError | null): void {
    this.#session = session
    this.#error = error
    this.notify()
  }

  async #stayConnected(name: string, stop: AbortSignal): Promise<void> {
    for (
      let delayMs = MIN_RETRY_DELAY_MS;
      !stop.aborted;
      delayMs = Math.min(delayMs * 2, MAX_RETRY_DELAY_MS)
    ) {
      const ended = new AbortController()
      const timer = setTimeout(() => {
        if (!stop.aborted && this.status().state === 'connecting')
          this.#set(null, new AppError('timeout', `${name} is not responding.`))
      }, SILENCE_TIMEOUT_MS).unref()
      await this.#runSession(ended, stop).catch((error: unknown) => ended.abort(error))
      clearTimeout(timer)
      if (stop.aborted) return
      if (this.#session !== null) delayMs = MIN_RETRY_DELAY_MS
      const error = asAppError(ended.signal.reason, name)
      this.#set(null, error)
      const isRefused = isFailedLogin(error) || error.code === 'host.rootNeeded'
      await pause(isRefused ? FAILED_LOGIN_DELAY_MS : delayMs, stop)
    }
  }

  async #runSession(ended: AbortController, stop: AbortSignal): Promise<never> {
    const signal = AbortSignal.any([ended.signal, stop])
    setMaxListeners(0, signal)
    const connecting = this.#connection.useAnyVersion(async (host) => {
      // A timeout in here replaces the connection, which must not happen during a move.
      if (!this.#isBusy()) await readStatus(host)
      return host
    })
    const remote = await abortable(connecting, signal)
    const bounded = withDeadline(remote, SILENCE_TIMEOUT_MS, signal)
    const ping = () =>
      bounded.client.app.info().then(
        () => undefined,
        (error: unknown) => ended.abort(error),
      )
    const { version } = await readStatus(bounded)
    // The clusters of an outdated host must be known too, or their new rules would be created here.
    this.#remember(await bounded.client.connections.list(), version)
    this.#connection.assertSameVersion(remote.name, version)
    const session = { remote, signal, ping }
    const timer = setInterval(() => void ping(), PING_INTERVAL_MS).unref()
    try {
      for await (const all of remote.client.connections.watch(undefined, { signal })) {
        const problems = new Map(
          all.map(({ connection, glance }) => [
            connection.id,
            describeLink(glance.link) ?? glance.problem?.message ?? null,
          ]),
        )
        const hasNewClusters = this.#remember(all.map(({ connection }) => connection))
        if (!hasNewClusters && this.#session === session && isDeepStrictEqual(problems, this.#problems))
          continue
        this.#problems = problems
        this.#set(session, null)
      }
    } finally {
      clearInterval(timer)
    }
    throw new AppError('rpc.disconnected', `Swarmdeck on ${remote.name} has stopped.`)
  }

  /** Returns whether the host's clusters have changed. */
  #remember(
    all: ReadonlyArray<{ id: string; swarmId?: string | undefined }>,
    version = this.version,
  ): boolean {
    const connections = all.flatMap(({ id, swarmId }) => {
      // The host forgets the swarm ID while a connection is being edited.
      const known = swarmId ?? this.#watched?.connections.find((each) => each.id === id)?.swarmId
      return known === undefined ? [] : { id, swarmId: known }
    })
    const watched = { host: this.#name ?? '', connections, version }
    if (isDeepStrictEqual(watched, this.#watched)) return false
    this.#document.write((this.#watched = watched))
    return true
  }
}

function describeLink(link: LinkState): string | null {
  if (link.state === 'idle') return 'The cluster is disconnected on the host.'
  if (link.state === 'asking') return 'The host is waiting for a response to a login prompt.'
  return 'error' in link ? link.error.message : null
}
