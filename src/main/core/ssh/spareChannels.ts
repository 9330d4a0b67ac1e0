// Opens channels to Docker's socket before they are needed, because each would cost its request a round trip.
import { abortAfter } from '../../../shared/util/withTimeout.ts'
import type { Channel, HopClient } from './hopClient.ts'
import { raceAbort } from './raceAbort.ts'

/** Enough for the first read of a cluster, and for the manager's node connection. */
const SPARE_COUNT = 20
/** Longer than the slowest login that is accepted. */
const KEEP_MS = 60_000

export class SpareChannels {
  readonly #client: Pick<HopClient, 'streamLocal'>
  #path: string | null = null
  readonly #spares: Promise<Channel>[] = []
  /** The spares that are still open, with the function that stops watching them. */
  readonly #idle = new Map<Channel, () => void>()

  constructor(client: Pick<HopClient, 'streamLocal'>) {
    this.#client = client
  }

  /** The other channels follow a success, so that a server without forwarding logs only one refusal. */
  prepare(path: string): void {
    this.#path = path
    const expired = abortAfter(KEEP_MS)
    const add = (): Promise<Channel> => {
      const spare = this.#client.streamLocal(path, expired).then((channel) => this.#watch(channel))
      spare.catch(() => {})
      this.#spares.push(spare)
      return spare
    }
    add()
      .then(() => Array.from({ length: SPARE_COUNT }, add))
      .catch(() => {})
    expired.addEventListener('abort', () => {
      this.#spares.length = 0
      for (const channel of this.#idle.keys()) channel.close()
    })
  }

  /** Throws the server's refusal of a spare, as if the caller had opened the channel. */
  async open(path: string, signal: AbortSignal): Promise<Channel> {
    const spare = path === this.#path ? this.#spares.shift() : undefined
    if (spare === undefined) return this.#client.streamLocal(path, signal)
    const channel = await raceAbort(spare, signal)
    const stopWatching = this.#idle.get(channel)
    if (stopWatching === undefined) return this.open(path, signal)
    stopWatching()
    return channel
  }

  /** Docker sends nothing before a request, so data means that a proxy has timed out. */
  #watch(channel: Channel): Channel {
    const stop = (): void => {
      this.#idle.delete(channel)
      channel.off('data', drop).off('end', drop)
    }
    const drop = (): void => {
      stop()
      channel.close()
    }
    this.#idle.set(channel, stop)
    return channel.on('data', drop).on('end', drop).on('error', drop)
  }
}
