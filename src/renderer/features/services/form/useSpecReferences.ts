// Looks up the networks, secrets and configs in the current cluster. A service spec refers to them by ID, so
// both names and IDs are needed.
import { useMemo } from 'react'
import type { SpecNames } from '#shared/services/serviceSettings.ts'
import { useCluster } from '#api/clusterHooks.ts'
import { useSecretsAndConfigs } from '../../secrets/useSecretsAndConfigs.ts'

/** The secret and config lists are empty while loading. */
export function useSpecReferences(): SpecNames {
  const { connection, networks } = useCluster()
  const { objects } = useSecretsAndConfigs(connection.id)
  return useMemo(() => {
    const filterByKind = (kind: 'secret' | 'config') => (objects ?? []).filter((each) => each.kind === kind)
    return { networks, secrets: filterByKind('secret'), configs: filterByKind('config') }
  }, [networks, objects])
}
