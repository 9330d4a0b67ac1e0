// Gives a project's services the settings with which a deploy drops no request. They depend on the swarm, so the plan
// adds them instead of the translation. A service gets them with its next change, and they never cause one.
import { isDeepStrictEqual } from 'node:util'
import type { ProjectRecord } from '../../../../shared/compose/projectRecord.ts'
import { isDatabaseImage } from '../../../../shared/databases/databasePorts.ts'
import type { PlanField, PlanFinding } from '../../../../shared/model/swarm/stack.ts'
import { withTaskSwitchOptions } from '../../../../shared/network/traefikOptions.ts'
import type { ServiceSpec } from '../../../../shared/services/dockerSpec.ts'
import { findStartFirstObstacles } from '../../../../shared/swarm/placement.ts'
import { formatList } from '../../../core/actions/previewText.ts'
import { imageOf } from '../../../core/compose/convert/updateSpec.ts'
import type { ClusterState } from '../../../core/state/clusterState.ts'
import { canonicalizeSpec, replicaCount, restartsTasks, toPlaceable } from '../../services/index.ts'
import { runsOnce } from '../startOrder/readStartOrder.ts'
import type { ComparedService } from './planServices.ts'
import { networkNames, type LiveSwarm } from './readLiveSwarm.ts'

export interface UpdateFacts {
  readonly record?: ProjectRecord | null
  readonly state: ClusterState
  readonly live: LiveSwarm
}
type Service = Pick<ComparedService, 'key' | 'name' | 'spec' | 'live'>

const POLICY = { Parallelism: 1, Order: 'start-first', Monitor: 5e9, FailureAction: 'pause' }
const UPDATE_CONFIG = { ...POLICY, FailureAction: 'rollback' }

/** Why a site is down during its update, and what prevents that. */
const OBSTACLES = {
  ownConfig: ['stop-first in update_config', 'Set “order: start-first”.'],
  mount: ['a writable mount', 'Two tasks must not share their files. If a mount is only read, add :ro.'],
  hostPort: ['a port on its node', 'Publish the port through the routing mesh.'],
  capacity: ['no room for a second task', 'Lower its reservations, or allow more tasks per node.'],
  healthCheck: ['no health check in its files', 'Add a healthcheck, so that the new task can start first.'],
  proxy: ['a Traefik that polls every 15 s', 'Set the refresh interval of Traefik’s provider to 1 second.'],
} as const

export function withUpdateDefaults(service: Service, facts: UpdateFacts): ServiceSpec {
  if (!facts.record) return service.spec
  const canonical = (spec: ServiceSpec) => canonicalizeSpec(spec, networkNames(facts.live.networks))
  const current = canonical(service.live?.spec ?? {})
  const restarts = restartsTasks(current, canonical(service.spec))
  const spec = restarts ? withTaskSwitchOptions(service.spec) : service.spec
  if (spec.UpdateConfig) return spec
  const startFirst = { ...spec, UpdateConfig: UPDATE_CONFIG, RollbackConfig: spec.RollbackConfig ?? POLICY }
  const unchanged = [spec, startFirst].find((each) => isDeepStrictEqual(canonical(each), current))
  return unchanged ?? (isSite(spec, facts) && findObstacle(service, facts) === null ? startFirst : spec)
}

/** A plan lists only the user's changes. Its note on the service names the order. */
export const isAddedDefault = ({ name, now }: PlanField, { UpdateConfig, RollbackConfig }: ServiceSpec) =>
  now === null && !UpdateConfig && (RollbackConfig ? /^update_/ : /^(update|rollback)_/).test(name)

const isRouted = ({ Labels }: ServiceSpec): boolean =>
  Labels?.['traefik.enable'] !== 'false' &&
  Object.keys(Labels ?? {}).some((key) => /^traefik\.(enable$|(http|tcp)\.routers\.)/i.test(key))

/** Two tasks of a worker, a scheduler or a migration must not overlap. A conversion keeps the project's behavior. */
const isSite = (spec: ServiceSpec, { record }: UpdateFacts): boolean =>
  record?.origin !== 'conversion' &&
  (isRouted(spec) || Boolean(spec.EndpointSpec?.Ports?.length)) &&
  !runsOnce(spec) &&
  Boolean(spec.Mode?.Replicated ?? spec.Mode?.Global) &&
  !isDatabaseImage({ image: imageOf(spec), labels: spec.Labels ?? {} })

function findObstacle({ key, name, spec, live }: Service, { record, state }: UpdateFacts) {
  const { ContainerSpec: container, Networks, Resources, Placement } = spec.TaskTemplate ?? {}
  if (container?.Mounts?.some(({ Type, ReadOnly }) => Type !== 'tmpfs' && !ReadOnly)) return 'mount'
  const placeable = toPlaceable(name, spec, live?.id)
  const isOnHostNetwork = Networks?.some(({ Target }) => Target === 'host')
  if (isOnHostNetwork || placeable.ports.some(({ mode }) => mode === 'host')) return 'hostPort'
  const [tasks, nodes] = [[...state.tasks.values()], [...state.nodes.values()]]
  // Tasks that do not run yet may take the spare capacity, and a global service needs it on every node.
  const isUncertain = (replicaCount(spec) ?? Infinity) > (live?.status.running ?? 0)
  const isLimited = [Placement?.MaxReplicas, ...Object.values(Resources?.Reservations ?? {})].some(Boolean)
  if (isLimited && (isUncertain || findStartFirstObstacles(placeable, tasks, state.services, nodes)))
    return 'capacity'
  // Without a health check, Docker stops the old task before the new one can respond.
  const [test = record?.imageChecks.includes(key) ? 'CMD' : 'NONE'] = container?.Healthcheck?.Test ?? []
  return test === 'NONE' ? 'healthCheck' : null
}

/** Lists the sites whose only task this deploy replaces without a handover. */
export function findDowntime(services: readonly ComparedService[], facts: UpdateFacts): PlanFinding[] {
  const hasSlowProxy = facts.live.services.some(({ name, spec: current }) => {
    const spec = services.find((each) => each.name === name)?.spec ?? current
    return withTaskSwitchOptions(spec, /refresh/i) !== spec
  })
  const sites = (facts.record ? services : []).flatMap((service) => {
    const { name, spec, live, item } = service
    const isReplaced = item.restarts && item.fields.length > 0 && replicaCount(spec) !== 0
    if (!isReplaced || live?.status.running !== 1 || !isSite(spec, facts)) return []
    const obstacle =
      spec.UpdateConfig?.Order === 'start-first'
        ? hasSlowProxy && isRouted(spec) && 'proxy'
        : (findObstacle(service, facts) ?? 'ownConfig')
    return obstacle ? { label: `${name} (${OBSTACLES[obstacle][0]})`, remedy: OBSTACLES[obstacle][1] } : []
  })
  if (sites.length === 0) return []
  const message = `${formatList(sites.map(({ label }) => label))} will be briefly down.`
  const hint = [...new Set(sites.map(({ remedy }) => remedy))].join(' ')
  return [{ severity: 'note', code: 'plan.downtime', message, hint, item: null, place: null }]
}
