// The names and IDs of the current cluster's networks, secrets and configs. Service specs refer to them by ID.
import { useMemo } from 'react'
import type { SpecNames } from '../../../../shared/services/serviceSettings.ts'
import { useCluster } from '../../../api/cluster.ts'
import { useObjects } from '../../secrets/useObjects.ts'

/** The secret and config lists are empty while loading. */
export function useSpecNames(): SpecNames {
  const { connection, networks } = useCluster()
  const { objects } = useObjects(connection.id)
  return useMemo(() => {
    const of = (kind: 'secret' | 'config') => (objects ?? []).filter((each) => each.kind === kind)
    return { networks, secrets: of('secret'), configs: of('config') }
  }, [networks, objects])
}
