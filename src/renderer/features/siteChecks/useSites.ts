import { useQuery } from '@tanstack/react-query'
import type { Service } from '#shared/model/swarm/service.ts'
import type { MonitoredSite } from '#shared/model/apps/site.ts'
import { mayHaveSites } from '#shared/network/siteCheckUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnectionId } from '#api/clusterHooks.ts'
import { sitesQuery } from '#api/queries.ts'

const useSitesQuery = (services: readonly Service[]) =>
  useQuery({ ...sitesQuery(useClient(), useConnectionId()), enabled: services.some(mayHaveSites) })

/** Returns the monitored URLs of the given services. Sites that are down come first. */
export function useSites(services: readonly Service[]): MonitoredSite[] {
  const ids = new Set(services.filter(mayHaveSites).map(({ id }) => id))
  const { data = [] } = useSitesQuery(services)
  return data
    .filter(({ serviceId }) => ids.has(serviceId))
    .sort((a, b) => Number(b.state === 'down') - Number(a.state === 'down'))
}
