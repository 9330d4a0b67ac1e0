// Subscribes to a cluster's secrets and configs.
import { useCallback, useMemo } from 'react'
import type { AppErrorData } from '../../../shared/errors.ts'
import type { SwarmObject } from '../../../shared/model/swarmObject.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { useLatest } from '../../api/useLatest.ts'

export interface Objects {
  /** Null until both lists have loaded. */
  readonly objects: readonly SwarmObject[] | null
  readonly error: AppErrorData | null
}

export function useObjects(connectionId: string): Objects {
  const client = useClient()
  const secrets = useLatest(
    useCallback(
      (signal: AbortSignal) => client.secrets.watch({ connectionId }, { signal }),
      [client, connectionId],
    ),
  )
  const configs = useLatest(
    useCallback(
      (signal: AbortSignal) => client.configs.watch({ connectionId }, { signal }),
      [client, connectionId],
    ),
  )
  const objects = useMemo(
    () => (secrets.value === null || configs.value === null ? null : [...secrets.value, ...configs.value]),
    [secrets.value, configs.value],
  )
  return { objects, error: secrets.error ?? configs.error }
}
