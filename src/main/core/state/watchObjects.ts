// The secrets or configs of a cluster each time one of them, or a service that may use them, changes.
import { isDeepStrictEqual } from 'node:util'
import type { SwarmEvent } from '../../../shared/model/cluster.ts'
import type { ObjectKind, SwarmObject } from '../../../shared/model/swarmObject.ts'
import type { Engine } from '../docker/engine.ts'
import { Pulse } from '../jobs/pulse.ts'
import { listObjects } from './read/swarmObjects.ts'
import { pause } from '../../../shared/util/pause.ts'

interface Feed {
  onEvent(listener: (event: SwarmEvent | null) => void): () => void
}

/** Events come in bursts, as when a stack is deployed; milliseconds. */
const settleMs = 150
/** An engine that cannot be asked is asked again so often; milliseconds. */
const againMs = 30_000

/** @param engine waits for the link. Errors: the first reading's; later ones are tried again with the next event */
export async function* watchObjects(
  feed: Feed,
  engine: (signal: AbortSignal) => Promise<Engine>,
  kind: ObjectKind,
  signal: AbortSignal,
): AsyncGenerator<SwarmObject[], void, undefined> {
  const changed = new Pulse()
  let shown: SwarmObject[]
  const stopListening = feed.onEvent((event) => {
    if (event === null || event.type === kind || event.type === 'service') changed.beat()
  })
  try {
    shown = await listObjects(await engine(signal), kind, signal)
    yield shown
    while (!signal.aborted) {
      await changed.wait(againMs, signal)
      await pause(settleMs, signal)
      if (signal.aborted) return
      let now: SwarmObject[]
      try {
        now = await listObjects(await engine(signal), kind, signal)
      } catch {
        continue
      }
      if (isDeepStrictEqual(now, shown)) continue
      shown = now
      yield now
    }
  } finally {
    stopListening()
  }
}
