// Finds the one address to show for a stack, an app or a service.
import { nonDatabasePorts } from '#shared/databases/databasePorts.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { findProxyOf } from '#shared/network/findProxyOf.ts'
import { isTraefik } from '#shared/network/proxyService.ts'
import { publishedPortUrl } from '#shared/network/publishedPortUrl.ts'
import { findSiteTargets, mayHaveSites } from '#shared/network/siteCheckUrls.ts'
import type { ClusterObjects } from '#api/applyClusterChanges.ts'
import { sortMainFirst } from '#ui/logo/logos.ts'

export interface WorkloadAddress {
  readonly text: string
  /** Null if a browser on this computer cannot open the address. */
  readonly url: string | null
}

export const NO_ADDRESS: WorkloadAddress = { text: 'No public address', url: null }

type Cluster = Pick<ClusterObjects, 'nodes' | 'servicesById' | 'tasksByService'> & {
  readonly connection: { readonly demo: boolean }
}

/** SSH, mail, DNS, MQTT and AMQP. */
const NON_HTTP_PORTS = new Set([22, 25, 53, 143, 465, 587, 993, 1883, 2222, 5672])

/** Prefers a domain to a published port, and the main application to the other services. */
export function findWorkloadAddress(all: readonly Service[], cluster: Cluster): WorkloadAddress {
  const services = sortMainFirst(all)
  const url = findSiteUrl(services, cluster) ?? findPortUrl(services, cluster)
  if (url !== undefined) return { text: url.replace(/^https?:\/\//, ''), url }
  const ports = new Set(
    services.flatMap((service) => service.ports.flatMap(({ published }) => published ?? [])),
  )
  if (ports.size === 0) return NO_ADDRESS
  return { text: `${ports.size === 1 ? 'Port' : 'Ports'} ${[...ports].join(', ')}`, url: null }
}

function findSiteUrl(services: readonly Service[], { servicesById }: Cluster): string | undefined {
  const sites = services
    .filter(mayHaveSites)
    .flatMap((service) => findSiteTargets(service, findProxyOf(service, servicesById)))
    .filter(({ url }) => url !== '')
  // A monitored URL with a path is usually a health endpoint, so a path counts only if Traefik routes it.
  const homePage = sites.find(({ url }) => new URL(url).pathname === '/')
  return (homePage ?? sites.find(({ router }) => router !== null))?.url
}

function findPortUrl(
  services: readonly Service[],
  { connection, nodes, tasksByService }: Cluster,
): string | undefined {
  // The demo's node addresses are fictional.
  if (connection.demo) return undefined
  // Traefik responds with 404 to a request without a domain.
  for (const service of services.filter(({ image }) => !isTraefik(image)))
    for (const port of nonDatabasePorts(service)) {
      if (NON_HTTP_PORTS.has(port.target)) continue
      const running = (tasksByService.get(service.id) ?? []).filter(({ phase }) => phase === 'running')
      const found = publishedPortUrl(port, nodes, new Set(running.flatMap(({ nodeId }) => nodeId ?? [])))
      if (found?.isReachable) return found.url
    }
  return undefined
}
