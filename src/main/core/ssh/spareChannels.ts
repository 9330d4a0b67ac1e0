// Opens channels to Docker's socket before they are needed, because each would cost its request a round trip.
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { Channel, HopClient } from './hopClient.ts'

/** Enough for the first read of a cluster, and for the manager's node connection. */
const SPARE_COUNT = 20
/** Longer than the slowest login that is accepted. */
const KEEP_MS = 60_000

type OpenSocket = HopClient['streamLocal']

/** Returns a function that takes a spare if one is left. It throws the server's refusal of that spare. */
export function openSpareChannels(open: OpenSocket, sparePath: string): OpenSocket {
  const spares: Promise<Channel>[] = []
  const expired = abortAfter(KEEP_MS)
  const add = (): Promise<Channel> => {
    // Only a flowing channel notices that Docker has closed it.
    const spare = open(sparePath, expired).then((channel) => channel.resume().on('error', () => {}))
    spare.catch(() => {})
    spares.push(spare)
    return spare
  }
  // The others follow a success, so that a server without forwarding logs only one refusal.
  add()
    .then(() => Array.from({ length: SPARE_COUNT }, add))
    .catch(() => {})
  expired.addEventListener('abort', () => {
    for (const spare of spares.splice(0)) spare.then((channel) => channel.close()).catch(() => {})
  })
  return async (path, signal) => {
    if (path !== sparePath) return open(path, signal)
    for (let spare; !signal.aborted && (spare = spares.shift());) {
      const channel = await spare
      if (channel.readable) return channel
      channel.close()
    }
    return open(path, signal)
  }
}
