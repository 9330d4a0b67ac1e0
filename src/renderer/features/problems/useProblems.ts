import { useMemo } from 'react'
import { useCluster } from '../../api/clusterHooks.ts'

export function useProblems() {
  const { health, servicesById } = useCluster()
  return useMemo(() => {
    const services = (health?.reasons ?? []).flatMap(({ link }) => servicesById.get(link?.id ?? '') ?? [])
    return {
      count: health?.reasons.length ?? 0,
      serviceIds: new Set(services.map(({ id }) => id)),
      stacks: new Set(services.flatMap(({ stack }) => stack ?? [])),
    }
  }, [health, servicesById])
}
