// The swarm's record of the always-on host that watches it. Anyone with access to Docker can write the record, so
// it is only shown and used to prefill a form.
import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { hostName, portNumber } from '#shared/text/sshAddress.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { Core } from '#core/core.ts'
import {
  createInternalConfig,
  listInternalConfigs,
  relabelInternalConfig,
  removeInternalConfig,
} from '#core/docker/api/internalConfigs.ts'
import type { ClusterFeed } from '#core/state/clusterFeed.ts'

const CONFIG_NAME = 'host'
const TIMEOUT_MS = 15_000

const markerLabels = z.object({
  name: z.string().regex(/^[\w.-]{1,255}$/),
  host: hostName.regex(/^[^-]/),
  port: z.string().transform(Number).pipe(portNumber),
})
type HostMarker = z.infer<typeof markerLabels>

export class HostMarkers {
  readonly #clusters: Core['clusters']
  readonly #onChange: () => void
  readonly #markers = new Map<string, HostMarker | null>()
  /** Has no entry for a cluster whose record may have changed. */
  readonly #reads = new Map<string, Promise<void>>()

  constructor(clusters: Core['clusters'], onChange: () => void) {
    this.#clusters = clusters
    this.#onChange = onChange
  }

  /** Returns a function that stops following. */
  follow(connectionId: string, feed: Pick<ClusterFeed, 'onInternalConfig'>): () => void {
    const stop = feed.onInternalConfig((name) => {
      if (name !== null && name !== CONFIG_NAME) return
      this.#reads.delete(connectionId)
      if (this.#markers.has(connectionId)) void this.#load(connectionId)
    })
    return () => {
      stop()
      this.#reads.delete(connectionId)
    }
  }

  /** Returns the last known record. The first call starts to read it, and later reads follow Docker's events. */
  get(connectionId: string): { name: string; address: string } | null {
    if (!this.#markers.has(connectionId)) this.#markers.set(connectionId, null)
    if (this.#clusters.snapshot(connectionId)?.synced) void this.#load(connectionId)
    const marker = this.#markers.get(connectionId)
    if (!marker) return null
    const { name, host, port } = marker
    return { name, address: port === 22 ? host : `${host.includes(':') ? `[${host}]` : host}:${port}` }
  }

  /** @param replace false for background work, because two installations would keep replacing each other's record */
  async write(connectionId: string, { name, host, port }: HostMarker, replace: boolean): Promise<void> {
    const labels = { name, host, port: String(port) }
    if (this.#clusters.connection(connectionId).readOnly || !markerLabels.safeParse(labels).success) return
    await this.#load(connectionId)
    if (!replace && this.#markers.get(connectionId)) return
    const { engine, signal, config, marker } = await this.#read(connectionId)
    if (config === undefined) await createInternalConfig(engine, { name: CONFIG_NAME, labels }, signal)
    else if (replace || marker === null) await relabelInternalConfig(engine, config, labels, signal)
    this.#reads.delete(connectionId)
  }

  /** @param name if set, the record of another host stays */
  async remove(connectionId: string, name?: string): Promise<void> {
    if (this.#clusters.connection(connectionId).readOnly)
      throw new AppError('connection.readOnly', 'The cluster is read-only.')
    const { engine, signal, config, marker } = await this.#read(connectionId)
    if (config !== undefined && (name === undefined || marker?.name === name))
      await removeInternalConfig(engine, config.id, signal)
  }

  #load(connectionId: string): Promise<void> {
    const isLatest = (): boolean => this.#reads.get(connectionId) === read
    const load = async (): Promise<void> => {
      const { marker } = await this.#read(connectionId)
      if (!isLatest()) return
      const previous = this.#markers.get(connectionId) ?? null
      this.#markers.set(connectionId, marker)
      if (!isDeepStrictEqual(previous, marker)) this.#onChange()
    }
    // After a failure, the next use or reconnect tries again.
    const read: Promise<void> =
      this.#reads.get(connectionId) ??
      load().catch(() => void (isLatest() && this.#reads.delete(connectionId)))
    this.#reads.set(connectionId, read)
    return read
  }

  async #read(connectionId: string) {
    const signal = abortAfter(TIMEOUT_MS)
    const engine = await this.#clusters.engine(connectionId, signal)
    const configs = await listInternalConfigs(engine, [CONFIG_NAME], signal)
    const config = configs.find(({ name }) => name === CONFIG_NAME)
    return { engine, signal, config, marker: markerLabels.safeParse(config?.labels).data ?? null }
  }
}
