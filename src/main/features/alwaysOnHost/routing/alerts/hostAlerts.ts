// This computer's copy of the always-on host's alerts, alert rules and channels. The copy is stored, so that a
// start with the host down neither hides the host's alerts nor sends them again.
import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import {
  alert,
  alertChannel,
  alertRule,
  isOpenAndUnmuted,
  NO_CLUSTER,
  type Alert,
} from '#shared/state/alert.ts'
import type { Client } from '#shared/contract/index.ts'
import { needsThisComputer } from '#shared/state/channelEndpoint.ts'
import type { Core } from '#core/core.ts'
import { startPeriodicJob } from '#core/jobs/periodicJob.ts'
import { storedDocument } from '#core/store/database.ts'
import { readEndpoint, type AlertStore } from '../../../alerts/index.ts'
import { digestEndpoint } from '../../moveAlerts.ts'
import type { HostLink } from '../hostLink.ts'
import { followHost } from '../hostStreams.ts'
import { isSentByHost } from './hostDelivery.ts'
import { isOpen, isSameProblem, mergeAlerts, type MergedAlert } from './mergeAlerts.ts'
import { migrateQuietHours } from './migrateQuietHours.ts'

const REFRESH_INTERVAL_MS = 30_000

const hostCopy = z.object({
  host: z.string().nullable(),
  /** When the host last responded. Only kept current while it has an open alert. */
  seenAt: z.number().default(0),
  /** Null until the host has responded. */
  rules: z.array(alertRule).nullable().default(null),
  channels: z.array(alertChannel).default([]),
  /** The channels that both sides have. */
  pairs: z
    .array(z.object({ localId: z.string(), remoteId: z.string(), hasSameUrl: z.boolean() }))
    .default([]),
  /** True once `migrateQuietHours` has run for this host. */
  isMigrated: z.boolean().default(false),
  /** By the host's connection ID. */
  alerts: z.record(z.string(), z.array(alert)).default({}),
})
type HostCopy = z.infer<typeof hostCopy>

const fetchSettings = (client: Client) => Promise.all([client.alerts.rules(), client.alwaysOn.urlDigests()])
type HostSettings = Awaited<ReturnType<typeof fetchSettings>>

export class HostAlerts {
  readonly localStore: AlertStore
  readonly #core: Core
  readonly #link: HostLink
  readonly #document
  readonly #followed = new Set<string>()
  readonly #listeners = new Set<() => void>()
  #copy: HostCopy | null
  #isStarted = false

  constructor(core: Core, link: HostLink, localStore: AlertStore) {
    this.localStore = localStore
    this.#core = core
    this.#link = link
    this.#document = storedDocument(core.store.database, 'host alerts', hostCopy)
    this.#copy = this.#document.read()
  }

  get copy(): HostCopy {
    if (this.#copy?.host !== this.#link.name) this.#copy = hostCopy.parse({ host: this.#link.name })
    return this.#copy
  }

  /** Keeps the copy current until the app closes. Later calls have no effect. */
  start(): void {
    const { signal } = this.#core.work
    if (this.#isStarted || signal.aborted) return
    this.#isStarted = true
    this.#link.onChange(() => this.#followClusters())
    this.#followClusters()
    const stop = startPeriodicJob({
      intervalMs: REFRESH_INTERVAL_MS,
      log: this.#core.deps.log,
      failureMessage: 'The host’s alert rules could not be read',
      run: () => this.refreshSettings(),
    })
    signal.addEventListener('abort', stop)
  }

  /** Fires if the copy has changed, and when the host is back. Returns an unsubscribe function. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /**
   * The host's alerts in a local cluster. Their IDs are negated, so that they differ from local IDs.
   * @param fetched replaces the saved copy, which has only the recent alerts
   */
  listRemote(connectionId: string, fetched?: readonly Alert[]): Alert[] {
    const { host, rules, alerts, pairs } = this.copy
    // A channel that fails on both sides is one problem.
    const localKeys = new Map(
      pairs.map(({ localId, remoteId }) => [`channel ${remoteId}`, `channel ${localId}`]),
    )
    const failureRules = new Set(rules?.flatMap(({ id, when }) => (when.kind === 'failed' ? id : [])))
    return (fetched ?? alerts[this.#link.remoteId(connectionId) ?? ''] ?? []).map((each) => ({
      ...each,
      id: -each.id,
      key: localKeys.get(each.key) ?? each.key,
      connectionId: each.connectionId === NO_CLUSTER ? NO_CLUSTER : connectionId,
      host: host ?? undefined,
      isHostFailure: failureRules.has(each.ruleId),
    }))
  }

  list(connectionId: string): MergedAlert[] {
    const local = this.localStore.listRecent(connectionId)
    // An absent host cannot resolve its alert, which would then hide the next occurrence of the problem.
    const resolvedSince = local.filter(
      ({ endedAt }) =>
        this.#link.session === null && endedAt !== null && Date.parse(endedAt) >= this.copy.seenAt,
    )
    const isStale = (remote: Alert): boolean =>
      isOpen(remote) && resolvedSince.some((each) => isSameProblem(each, remote))
    return mergeAlerts(
      local,
      this.listRemote(connectionId).filter((each) => !isStale(each)),
    )
  }

  /** The alerts of all watched clusters, except this computer's alerts about itself. */
  listWatched(): MergedAlert[] {
    const all = this.#link.clusters().flatMap(({ localId }) => this.list(localId))
    return [...new Map(all.map((each) => [each.row.id, each])).values()].filter(
      ({ local }) => local?.connectionId !== NO_CLUSTER,
    )
  }

  /** Counts the unmuted alerts that are open only on the host. */
  countOpen(now: number): number {
    return this.listWatched().filter(({ row, remote }) => row === remote && isOpenAndUnmuted(row, now)).length
  }

  isWatched(connectionId: string): boolean {
    return this.#link.remoteId(connectionId) !== null
  }

  hasChannel(connectionId: string, channelId: string): boolean {
    return this.isWatched(connectionId) && this.copy.pairs.some(({ localId }) => localId === channelId)
  }

  isSentByHost(local: Alert, channelId: string, now: number): boolean {
    const remoteId = this.#link.remoteId(local.connectionId)
    if (remoteId === null) return false
    this.start()
    const { pairs, rules, seenAt } = this.copy
    const pair = pairs.find(({ localId }) => localId === channelId)
    if (pair === undefined || rules === null) return false
    const isAway = this.#link.session === null && this.#link.status().state !== 'connecting'
    const alerts = this.copy.alerts[remoteId] ?? []
    return isSentByHost(
      local,
      { channelId: pair.remoteId, rules, alerts, lostAt: isAway ? seenAt : null },
      now,
    )
  }

  /** Keeps the previous copy if the host does not respond. The link's status reports that. */
  async refreshSettings(): Promise<void> {
    if (this.#link.session === null) return
    const settings = await this.#link.use(({ client }) => fetchSettings(client)).catch(() => null)
    if (settings === null) return
    this.#storeSettings(settings)
    if (this.copy.isMigrated) return
    // After a failure, the next refresh tries again.
    await this.#link
      .use(({ client }) => migrateQuietHours(client, this.copy, this.localStore))
      .then(() => this.#update({ isMigrated: true }))
      .catch(() => {})
  }

  /** Copies the host's rules and channels, and pairs its channels with the local ones. */
  async readSettings(client: Client): Promise<void> {
    this.#storeSettings(await fetchSettings(client))
  }

  #storeSettings([{ rules, channels }, { channels: digests }]: HostSettings): void {
    if (this.#core.work.signal.aborted) return
    const pairs = this.localStore.settings().channels.flatMap((channel) => {
      const localId = channel.id
      const endpoint = readEndpoint(channel, this.#core.store.secrets)
      const digest = endpoint === null || needsThisComputer(endpoint) ? null : digestEndpoint(endpoint)
      const hasSameUrl = ({ id }: { id: string }): boolean => digests[id] === digest
      const known = this.copy.pairs.find((each) => each.localId === localId)
      const remote = channels.find(({ id }) => id === known?.remoteId) ?? channels.findLast(hasSameUrl)
      return remote === undefined ? [] : { localId, remoteId: remote.id, hasSameUrl: hasSameUrl(remote) }
    })
    const hasOpenAlert = Object.values(this.copy.alerts).flat().some(isOpen)
    this.#update({ rules, channels, pairs, ...(hasOpenAlert && { seenAt: Date.now() }) })
  }

  #followClusters(): void {
    const { signal } = this.#core.work
    for (const { localId: connectionId } of this.#link.clusters()) {
      if (this.#followed.has(connectionId)) continue
      this.#followed.add(connectionId)
      followHost(
        this.#link,
        {
          connectionId,
          signal,
          remote: (client, remoteId, stop) => this.#readAlerts(client, remoteId, stop),
        },
        (item) => this.#update({ alerts: { ...this.copy.alerts, ...item }, seenAt: Date.now() }),
      )
    }
  }

  async *#readAlerts(client: Client, remoteId: string, signal: AbortSignal) {
    for await (const alerts of client.alerts.watch({ connectionId: remoteId }, { signal })) {
      // The host's rules decide who sends a new alert.
      await this.refreshSettings()
      yield { [remoteId]: alerts }
    }
  }

  #update(change: Partial<HostCopy>): void {
    const next = { ...this.copy, ...change }
    if (isDeepStrictEqual(next, this.#copy)) return
    this.#copy = next
    for (const listener of this.#listeners) listener()
    this.#document.write(next)
  }
}
