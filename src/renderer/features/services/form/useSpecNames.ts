// The networks, secrets and configs of the cluster at hand, which a service names by id.
import { useMemo } from 'react'
import type { SpecNames } from '../../../../shared/services/serviceSettings.ts'
import { useCluster } from '../../../api/cluster.ts'
import { useObjects } from '../../secrets/useObjects.ts'

/** Secrets and configs are empty until they are read. */
export function useSpecNames(): SpecNames {
  const { connection, networks } = useCluster()
  const { objects } = useObjects(connection.id)
  return useMemo(() => {
    const of = (kind: 'secret' | 'config') => (objects ?? []).filter((each) => each.kind === kind)
    return { networks, secrets: of('secret'), configs: of('config') }
  }, [networks, objects])
}
