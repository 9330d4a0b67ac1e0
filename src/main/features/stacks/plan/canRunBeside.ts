import { isDeepStrictEqual } from 'node:util'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { publishedPorts } from '../../services/index.ts'
import type { DesiredService } from '../model/desiredObjects.ts'
import type { LiveService } from '../model/readLiveSwarm.ts'

const listRouteLabels = ({ Labels }: ServiceSpec) =>
  Object.entries(Labels ?? {}).filter(([key]) => /^traefik\.(http|tcp|udp)\./i.test(key))

const listPorts = (spec: ServiceSpec) => publishedPorts('', spec).map(({ port }) => port)

/** Traefik drops a router that two services define differently, and only one process can listen on a node's port. */
export function canRunBeside(
  old: LiveService,
  { spec, changes }: DesiredService,
  state: ClusterState,
): boolean {
  const [before, after] = [new Map(listRouteLabels(old.spec)), new Map(listRouteLabels(spec))]
  const sharesRoute = [...before.keys()].some((key) => after.has(key)) && !isDeepStrictEqual(before, after)
  const sharesPort = listPorts(spec).some((port) => listPorts(old.spec).includes(port))
  const isOnHost = spec.TaskTemplate?.Networks?.some(({ Target }) => Target === 'host')
  return (
    !sharesRoute && !(changes && (sharesPort || (isOnHost && state.services.get(old.id)?.usesHostNetwork)))
  )
}
