// Lists the TCP ports and Traefik routes of a project that its stack is meant to keep.
import { z } from 'zod'
import { isDatabasePort } from '#shared/databases/databasePorts.ts'
import { isTraefik } from '#shared/network/proxyService.ts'
import { findRoutes, isCheckDisabled } from '#shared/network/siteCheckUrls.ts'
import { listContainers } from '#core/docker/api/containers.ts'
import type { Engine } from '#core/docker/engine.ts'
import { labelMap, list, text } from '#core/docker/fieldSchemas.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { publishedPorts } from '../../services/index.ts'
import type { DesiredService } from '../../stacks/index.ts'
import type { InspectedProject } from './inspectProject.ts'
import type { Probe } from './probeFromNode.ts'

export interface Target extends Probe {
  readonly name: string
  /** Databases log an HTTP request as an attack. */
  readonly isDatabase?: boolean
}

const portRecord = z.object({
  IP: text,
  PublicPort: z.number().default(0),
  PrivatePort: z.number(),
  Type: text,
})
const containerRecords = z.array(
  z.object({ Id: text, Image: text, Labels: labelMap, Ports: list(portRecord) }),
)
const LOOPBACK = '127.0.0.1'

export async function listTargets(
  project: InspectedProject,
  planned: ReadonlyArray<Pick<DesiredService, 'key' | 'spec'>>,
  { engine, state, signal }: { engine: Engine; state: ClusterState; signal: AbortSignal },
): Promise<Target[]> {
  const published = planned.flatMap(({ key, spec }) => publishedPorts(key, spec).map(({ port }) => port))
  const removed = new Set<number>()
  const containers = containerRecords.parse(await listContainers(engine, signal)).map((container) => {
    const own = project.containers.find(({ id }) => id === container.Id)
    const [image, labels] = [own?.image ?? container.Image, container.Labels]
    const ports = container.Ports.filter(({ Type, PublicPort }) => Type === 'tcp' && PublicPort > 0).map(
      ({ IP, PublicPort: port, PrivatePort }) => ({
        name: `port ${port}`,
        address: ['', '0.0.0.0', '::'].includes(IP) ? LOOPBACK : IP,
        port,
        isDatabase: isDatabasePort({ image, labels }, PrivatePort),
      }),
    )
    const routes = findRoutes({ name: '', labels })
    if (own === undefined) return { isKept: false, image, ports, routes }
    const spec = planned.find(({ key }) => key === own.service)?.spec
    const after = { name: '', labels: { ...spec?.TaskTemplate?.ContainerSpec?.Labels, ...spec?.Labels } }
    const isKept = spec !== undefined && !isCheckDisabled(after)
    for (const { port } of ports) if (!isKept || !published.includes(`${port}/tcp`)) removed.add(port)
    // A router counts as kept even if its rule differs, because a lost variable can change the rule.
    const keys = Object.keys(after.labels).map((key) => key.toLowerCase())
    const kept = routes.filter(({ router }) => isKept && keys.includes(`traefik.http.routers.${router}.rule`))
    return { isKept, image, ports, routes: kept }
  })
  const kept = containers.filter(({ isKept }) => isKept)
  const proxies = containers.filter(({ image }) => isTraefik(image))
  const routes = proxies.some(({ isKept }) => isKept)
    ? [
        ...containers.flatMap((each) => each.routes),
        ...[...state.services.values()].flatMap((each) => findRoutes(each)),
      ]
    : kept.flatMap((each) => each.routes)
  // Docker lists no ports for a proxy on the host network or behind the routing mesh.
  const entryPoints = [
    ...[80, 443].map((port) => ({ address: LOOPBACK, port })),
    ...proxies.flatMap(({ ports }) => ports),
  ]
  const targets = [
    ...kept.flatMap(({ ports }) => ports),
    ...entryPoints.flatMap(({ address, port }) =>
      (port === 80 ? ['http'] : port === 443 ? ['https'] : ['http', 'https']).flatMap((protocol) =>
        routes.map((route) => {
          const url = Object.assign(new URL(route.url), { protocol, port: String(port) }).href
          return { name: url, address, port, url }
        }),
      ),
    ),
  ].filter(({ port }) => !removed.has(port))
  return [...new Map(targets.map((each) => [`${each.address} ${each.name}`, each])).values()]
}
