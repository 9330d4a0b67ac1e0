// Streams the list of a cluster's secrets or configs. The list includes the services that use each item, so
// it is also refreshed when a service changes.
import { isDeepStrictEqual } from 'node:util'
import type { SwarmEvent } from '#shared/state/cluster.ts'
import type { ObjectKind, SwarmObject } from '#shared/model/swarm/secretOrConfig.ts'
import type { Engine } from '../docker/engine.ts'
import { WakeableTimer } from '../jobs/wakeableTimer.ts'
import { listObjects } from './read/secretsAndConfigs.ts'
import { pause } from '#shared/util/pause.ts'

interface Feed {
  onEvent(listener: (event: SwarmEvent | null) => void): () => void
}

/** Events arrive in bursts, such as during a stack deploy. */
const DEBOUNCE_MS = 150
/** The list also refreshes at this interval, even if no event arrives, so that a failed read is retried. */
const POLL_INTERVAL_MS = 30_000

/**
 * Throws only if the first read fails. Later reads are retried.
 * @param engine returns the Docker client once the cluster is connected
 */
export async function* watchObjects(
  feed: Feed,
  engine: (signal: AbortSignal) => Promise<Engine>,
  kind: ObjectKind,
  signal: AbortSignal,
): AsyncGenerator<SwarmObject[], void, undefined> {
  const changed = new WakeableTimer()
  let lastSent: SwarmObject[]
  const stopListening = feed.onEvent((event) => {
    if (event === null || event.type === kind || event.type === 'service') changed.wake()
  })
  try {
    lastSent = await listObjects(await engine(signal), kind, signal)
    yield lastSent
    while (!signal.aborted) {
      await changed.wait(POLL_INTERVAL_MS, signal)
      await pause(DEBOUNCE_MS, signal)
      if (signal.aborted) return
      let latest: SwarmObject[]
      try {
        latest = await listObjects(await engine(signal), kind, signal)
      } catch {
        continue
      }
      if (isDeepStrictEqual(latest, lastSent)) continue
      lastSent = latest
      yield latest
    }
  } finally {
    stopListening()
  }
}
