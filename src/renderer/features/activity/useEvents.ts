// Loads a cluster's recorded events, then subscribes to new events.
import { useEffect, useState } from 'react'
import type { AppErrorData } from '#shared/errors.ts'
import type { SwarmEvent } from '#shared/state/cluster.ts'
import { useApi } from '#api/ApiProvider.tsx'
import { errorData, keepStreamOpen } from '#api/keepStreamOpen.ts'
import { frameBatch } from '#api/frameBatch.ts'
import { mergeEvents } from './timeline.ts'

export interface Events {
  /** Newest first; null until the first response. */
  readonly events: readonly SwarmEvent[] | null
  readonly error: AppErrorData | null
}

/**
 * @param limit how many past events to request. As new events arrive, the list can grow to twice this size.
 * @param name limits the events to the object with this name
 */
export function useEvents(connectionId: string, limit: number, name?: string): Events {
  const { client, transportStatus } = useApi()
  const [state, setState] = useState<Events>({ events: null, error: null })
  useEffect(() => {
    const request = { connectionId, limit, ...(name === undefined ? {} : { name }) }
    const batch = frameBatch<SwarmEvent>((incoming) =>
      setState((previous) => ({
        events: mergeEvents(previous.events ?? [], incoming, limit * 2),
        error: null,
      })),
    )
    // Also fetch past events with a normal request. If there are no events, the stream sends nothing, and the
    // list would appear to load forever.
    const stop = new AbortController()
    client.cluster.events(request, { signal: stop.signal }).then(
      (past) =>
        setState((previous) => ({
          events: mergeEvents(previous.events ?? [], past, limit * 2),
          error: null,
        })),
      (error: unknown) => {
        if (!stop.signal.aborted) setState((previous) => ({ ...previous, error: errorData(error) }))
      },
    )
    const unsubscribe = keepStreamOpen({
      transportStatus,
      open: (signal) => client.cluster.watchEvents(request, { signal }),
      onItem: batch.add,
      onError: (error) => setState((previous) => ({ ...previous, error })),
    })
    return () => {
      stop.abort()
      unsubscribe()
      batch.close()
    }
  }, [client, transportStatus, connectionId, limit, name])
  return state
}
