// Decides which of a project's services receive requests, and whether a second task can run beside the first.
import { overlapChoiceId, portCheckChoiceId, type ProjectRecord } from '#shared/compose/projectRecord.ts'
import { databaseStorage } from '#shared/databases/databaseStorage.ts'
import { readBeforeCommands } from '#shared/compose/beforeCommands.ts'
import { isDataStoreImage, isDatabasePort } from '#shared/databases/databasePorts.ts'
import { mountsOf, imageOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import { findStartFirstObstacles } from '#shared/swarm/placement.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { ImageConfig } from '../../images/index.ts'
import { replicaCount, toPlaceable } from '../../services/index.ts'
import { runsOnce } from '../model/readStartOrder.ts'
import type { DesiredService } from '../model/desiredObjects.ts'
import type { LiveSwarm } from '../model/readLiveSwarm.ts'

export type ProjectService = Pick<DesiredService, 'key' | 'name' | 'spec' | 'live'>

export interface ImageFacts extends Partial<ImageConfig> {
  /** Only read for a site whose image has no health check. */
  readonly hasShell?: boolean
  /** True if the image is not built or pulled yet. */
  readonly isAssumed?: boolean
}

export interface UpdateFacts {
  readonly record?: ProjectRecord | null
  readonly state: ClusterState
  readonly live: LiveSwarm
  /** By service name. An image that could not be inspected is missing. */
  readonly images?: ReadonlyMap<string, ImageFacts>
  /** The brokers' host names in earlier revisions, by service name. */
  readonly hostnames?: Readonly<Record<string, string>> | undefined
}

const toImage = (spec: ServiceSpec) => ({ image: imageOf(spec), labels: spec.Labels ?? {} })

/** False for a job, a database or a broker. A conversion keeps the project's behavior. */
export const takesDefaults = ({ key, spec }: ProjectService, { record }: UpdateFacts): boolean =>
  Boolean(record && (spec.Mode?.Replicated ?? spec.Mode?.Global)) &&
  record?.origin !== 'conversion' &&
  !runsOnce(spec) &&
  !isDataStoreImage(toImage(spec)) &&
  !record?.builtBrokers.includes(key)

/** A command before a release must find its database ready. Swarm can tell that only from a health check. */
export const isAwaitedDatabase = ({ spec }: ProjectService, { record }: UpdateFacts): boolean =>
  readBeforeCommands(record?.choices).size > 0 && !runsOnce(spec) && databaseStorage(spec) !== null

export const isRouted = ({ Labels }: ServiceSpec): boolean =>
  Labels?.['traefik.enable'] !== 'false' &&
  Object.keys(Labels ?? {}).some((key) => /^traefik\.(enable$|(http|tcp)\.routers\.)/i.test(key))

/** The project's proxies that would keep the address of the old task. A virtual IP does not change. */
export const listStaleProxies = ({ key, spec }: ProjectService, { record }: UpdateFacts): string[] =>
  spec.EndpointSpec?.Mode === 'dnsrr' ? (record?.upstreams[key]?.cachedBy ?? []) : []

export const isProxied = (service: ProjectService, facts: UpdateFacts): boolean =>
  isRouted(service.spec) ||
  (facts.record?.upstreams[service.key] !== undefined && listStaleProxies(service, facts).length === 0)

/** Two tasks of a worker or a scheduler must not overlap. */
export const isSite = (service: ProjectService, facts: UpdateFacts): boolean =>
  takesDefaults(service, facts) &&
  (isProxied(service, facts) || Boolean(service.spec.EndpointSpec?.Ports?.length))

/** The TCP ports that a proxy uses, or else the published ones, which may include a debugger's. */
export function listSitePorts({ key, spec }: ProjectService, { record }: UpdateFacts): number[] {
  const routed = Object.entries(isRouted(spec) ? (spec.Labels ?? {}) : {}).flatMap(([label, value]) =>
    /^traefik\.(http|tcp)\..*\.server\.port$/i.test(label) && /^\d+$/.test(value) ? Number(value) : [],
  )
  const proxied = [...routed, ...(record?.upstreams[key]?.ports ?? [])]
  const published = (spec.EndpointSpec?.Ports ?? []).flatMap(({ Protocol, TargetPort }) =>
    (Protocol || 'tcp') === 'tcp' ? (TargetPort ?? []) : [],
  )
  return [...new Set(proxied.length > 0 ? proxied : published)].slice(0, 10)
}

export const isPortCheckOff = ({ key }: ProjectService, { record }: UpdateFacts): boolean =>
  record?.choices[portCheckChoiceId(key)]?.way === 'off'

/** A custom image with a database's port may be a database. */
export const mayOverlap = (service: ProjectService, facts: UpdateFacts): boolean =>
  ![...listSitePorts(service, facts), ...(facts.record?.listensOn[service.key] ?? [])].some((port) =>
    isDatabasePort(toImage(service.spec), port),
  )

/** True if the service writes to a mount, unless the user lets its tasks overlap. */
export const needsMountsAlone = (service: ProjectService, facts: UpdateFacts): boolean =>
  mountsOf(service.spec).some(({ Type, ReadOnly }) => Type !== 'tmpfs' && !ReadOnly) &&
  !(facts.record?.choices[overlapChoiceId(service.key)]?.way === 'on' && mayOverlap(service, facts))

export function findPlacementObstacle({ name, spec, live }: ProjectService, { state }: UpdateFacts) {
  const { Networks, Resources, Placement } = spec.TaskTemplate ?? {}
  const placeable = toPlaceable(name, spec, live?.id)
  const isOnHostNetwork = Networks?.some(({ Target }) => Target === 'host')
  if (isOnHostNetwork || placeable.ports.some(({ mode }) => mode === 'host')) return 'hostPort'
  const [tasks, nodes] = [[...state.tasks.values()], [...state.nodes.values()]]
  // Tasks that do not run yet may take the spare capacity, and a global service needs it on every node.
  const isUncertain = (replicaCount(spec) ?? Infinity) > (live?.status.running ?? 0)
  const isLimited = [Placement?.MaxReplicas, ...Object.values(Resources?.Reservations ?? {})].some(Boolean)
  return isLimited && (isUncertain || findStartFirstObstacles(placeable, tasks, state.services, nodes))
    ? 'capacity'
    : null
}

export const canRunTwice = (service: ProjectService, facts: UpdateFacts): boolean =>
  !needsMountsAlone(service, facts) && findPlacementObstacle(service, facts) === null
