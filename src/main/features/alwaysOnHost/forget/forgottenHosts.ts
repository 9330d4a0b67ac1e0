// Finishes what Forget host could not do at once. It writes the stop orders when the clusters respond. It also applies
// them over SSH if the host returns, because the host may run a release that does not read them.
import { randomUUID } from 'node:crypto'
import { z } from 'zod'
import type { Client } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { endpoint, isLive } from '#shared/model/connection.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import type { Core } from '#core/core.ts'
import { FAILED_LOGIN_DELAY_MS } from '#core/jobs/retryPolicy.ts'
import { storedDocument } from '#core/store/database.ts'
import { owners } from '#core/store/secrets.ts'
import type { HostConnection } from '../hostConnection.ts'
import type { HostMarkers } from '../hostMarkers.ts'
import { withDeadline } from '../remoteHost.ts'
import { stopOrder, type ClusterIds } from './stopOrder.ts'

const REQUEST_TIMEOUT_MS = 15_000
const WRITE_RETRY_DELAY_MS = 30_000
/** After this time, the host's credentials are deleted. The stop order stays in the swarm. */
const GIVE_UP_AFTER_MS = 30 * DAY_MS

/** One for each cluster of a forgotten host. */
const pendingStop = z.object({
  id: z.string(),
  host: z.string(),
  endpoint,
  localId: z.string(),
  remoteId: z.string(),
  /** When the stop order was written. */
  writtenAt: z.number().nullable(),
})
type PendingStop = z.infer<typeof pendingStop>

export class ForgottenHosts {
  readonly #core: Core
  readonly #connection: HostConnection
  readonly #markers: HostMarkers
  readonly #document
  readonly #attempts = new Map<string, { at: number; done: Promise<void> }>()

  constructor(core: Core, connection: HostConnection, markers: HostMarkers) {
    this.#core = core
    this.#connection = connection
    this.#markers = markers
    this.#document = storedDocument(core.store.database, 'forgotten hosts', z.array(pendingStop))
    // Retry at once when the configured host changes, because it may now be the forgotten host.
    connection.onChange(() => this.#attempts.clear())
  }

  list(): PendingStop[] {
    return this.#document.read() ?? []
  }

  /** Records the configured host at once. The promise resolves when its credentials are saved too. */
  async add(clusters: readonly ClusterIds[]): Promise<void> {
    const { secrets } = this.#core.store
    const { name: host, endpoint: target } = this.#connection.require()
    const credentials = secrets.forEndpoint(owners.alwaysOn, target)
    const added = clusters.map(({ localId, remoteId }) => ({
      id: randomUUID(),
      host,
      endpoint: target,
      localId,
      remoteId,
      writtenAt: null,
    }))
    this.#document.write([...this.list(), ...added])
    await Promise.all(added.map(({ id }) => secrets.saveAll(owners.forgottenHost(id), credentials)))
  }

  async stopIfDue(now: number): Promise<void> {
    const { clusters, deps } = this.#core
    const attempts = this.list().map(async (pending) => {
      const { id, localId, writtenAt } = pending
      const connection = clusters.all().find((each) => each.id === localId)
      if (connection === undefined || now - (writtenAt ?? now) > GIVE_UP_AFTER_MS) return this.#remove(id)
      if (connection.readOnly || !isLive(clusters.snapshot(localId))) return
      const last = this.#attempts.get(id)
      // A reinstalled server may reject the login, and ban this computer for frequent attempts.
      const delayMs = writtenAt === null ? WRITE_RETRY_DELAY_MS : FAILED_LOGIN_DELAY_MS
      if (last && Math.abs(now - last.at) < delayMs) return last.done
      const done = this.#stop(pending).catch((error: unknown) =>
        deps.log('info', 'A forgotten host has not been stopped yet', { error: String(error) }),
      )
      this.#attempts.set(id, { at: now, done })
      return done
    })
    await Promise.all(attempts)
  }

  /** Call before rules move to a host, because an outstanding stop order would turn them off later. */
  async settle(cluster: ClusterIds, host: Client): Promise<void> {
    const { clusters } = this.#core
    const pending = this.list().find(({ remoteId }) => remoteId === cluster.remoteId)
    if (pending !== undefined) await this.#write(pending)
    else if (!isLive(clusters.snapshot(cluster.localId))) return
    if (!(await stopOrder(clusters, cluster).apply(host)))
      throw new AppError('engine.conflict', 'The host was forgotten, but is still running an operation.', {
        hint: 'Retry the move when that has finished.',
      })
  }

  /** Writes the outstanding stop orders of the clusters that respond. `stopIfDue` repeats a failed write. */
  async writeOrders(): Promise<void> {
    const live = this.list().filter(({ localId }) => isLive(this.#core.clusters.snapshot(localId)))
    await Promise.allSettled(live.map((pending) => this.#write(pending)))
  }

  async #write(pending: PendingStop): Promise<void> {
    if (pending.writtenAt !== null) return
    await stopOrder(this.#core.clusters, pending).write()
    await this.#markers.remove(pending.localId, pending.host)
    this.#document.write(
      this.list().map((each) => (each.id === pending.id ? { ...each, writtenAt: Date.now() } : each)),
    )
  }

  async #stop(pending: PendingStop): Promise<void> {
    const { clusters, store, work } = this.#core
    const order = stopOrder(clusters, pending)
    await this.#write(pending)
    if (!(await order.exists())) return this.#remove(pending.id)
    const credentials = store.secrets.forEndpoint(owners.forgottenHost(pending.id), pending.endpoint)
    const { host, remote } = await this.#connection.connect(pending.endpoint, credentials)
    try {
      const { client } = withDeadline(remote, REQUEST_TIMEOUT_MS, work.signal)
      const isSameHost = (await client.connections.list()).some(({ id }) => id === pending.remoteId)
      if (!isSameHost || (await order.apply(client))) this.#remove(pending.id)
    } finally {
      remote.close()
      await host.close()
    }
  }

  #remove(id: string): void {
    this.#core.store.secrets.forgetAll(owners.forgottenHost(id))
    this.#document.write(this.list().filter((each) => each.id !== id))
  }
}
