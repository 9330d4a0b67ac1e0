// Subscribes to a cluster's secrets and configs.
import { useCallback, useMemo } from 'react'
import type { AppErrorData } from '#shared/errors.ts'
import type { SwarmObject } from '#shared/model/swarm/secretOrConfig.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useLatestStreamItem } from '#api/useLatestStreamItem.ts'

export interface SecretsAndConfigs {
  /** Null until both lists have loaded. */
  readonly objects: readonly SwarmObject[] | null
  readonly error: AppErrorData | null
}

export function useSecretsAndConfigs(connectionId: string): SecretsAndConfigs {
  const client = useClient()
  const secrets = useLatestStreamItem(
    useCallback(
      (signal: AbortSignal) => client.secrets.watch({ connectionId }, { signal }),
      [client, connectionId],
    ),
  )
  const configs = useLatestStreamItem(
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
