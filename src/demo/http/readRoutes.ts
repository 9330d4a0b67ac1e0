// Read-only routes that list and inspect swarm objects.
import { DockerApiError } from '../dockerApiError.ts'
import { shouldBeRunning } from '../swarm/cluster.ts'
import { findNetwork, findNode, findService, findTask } from '../swarm/findObject.ts'
import { isDirty } from '../swarm/isTaskDirty.ts'
import type { DemoTask } from '../swarmObjectSchemas.ts'
import { isPastRunning, taskStates } from '../swarmObjectSchemas.ts'
import { digestOf } from '../random.ts'
import { infoView, versionView } from './systemResponses.ts'
import { readFilters } from './filters.ts'
import type { RouteContext, Route } from './router.ts'
import { containersIn, networkView, serviceView, taskJson, withDefaults } from './dockerResponses.ts'

const get = (path: string, handle: Route['handle']): Route => ({ method: 'GET', path, handle })

export const readRoutes: readonly Route[] = [
  get('/version', () => ({ json: versionView() })),
  get('/info', ({ simulation, localNode }) => ({ json: infoView(simulation.cluster, localNode) })),
  get('/nodes', nodes),
  get('/nodes/*', ({ simulation, params }) => ({ json: findNode(simulation.cluster, params[0] ?? '') })),
  get('/services', services),
  get('/services/*', service),
  get('/tasks', tasks),
  get('/tasks/*', ({ simulation, params }) => ({
    raw: taskJson(simulation.cluster, findTask(simulation.cluster, params[0] ?? '')),
  })),
  get('/networks', networks),
  get('/networks/*', ({ simulation: { cluster }, localNode, params, query }) => {
    const network = findNetwork(cluster, params[0] ?? '')
    return {
      json: {
        ...networkView(cluster, network, isTrue(query.get('verbose'))),
        Containers: containersIn(cluster, network, localNode),
      },
    }
  }),
  get('/distribution/**/json', distribution),
]

export function isTrue(text: string | null): boolean {
  return text !== null && ['1', 'true', 't', 'yes', 'y'].includes(text.toLowerCase())
}

function nodes({ simulation, query }: RouteContext): { json: unknown } {
  const filters = readFilters(query.get('filters'), [
    'id',
    'label',
    'membership',
    'name',
    'node.label',
    'role',
  ])
  const found = [...simulation.cluster.nodes.values()].filter(
    (node) =>
      filters.some('id', (id) => node.ID.startsWith(id)) &&
      filters.some('name', (name) => node.Description.Hostname.startsWith(name)) &&
      filters.some('role', (role) => node.Spec.Role === role) &&
      filters.some('membership', (membership) => membership === 'accepted') &&
      filters.labels('label', node.Description.Engine.Labels ?? {}) &&
      filters.labels('node.label', node.Spec.Labels),
  )
  return { json: found }
}

function services({ simulation, query }: RouteContext): { json: unknown } {
  const { cluster } = simulation
  const filters = readFilters(query.get('filters'), ['name', 'id', 'label', 'mode', 'runtime'])
  const withStatus = isTrue(query.get('status'))
  const found = [...cluster.services.values()].filter(
    ({ ID, Spec }) =>
      filters.some('id', (id) => ID.startsWith(id)) &&
      filters.some('name', (name) => Spec.Name.startsWith(name)) &&
      filters.labels('label', Spec.Labels) &&
      filters.some('mode', (mode) =>
        mode === 'global'
          ? Boolean(Spec.Mode.Global)
          : mode === 'replicated'
            ? Boolean(Spec.Mode.Replicated)
            : mode === 'replicated-job'
              ? Boolean(Spec.Mode.ReplicatedJob)
              : mode === 'global-job' && Boolean(Spec.Mode.GlobalJob),
      ),
  )
  return { json: found.map((service) => serviceView(cluster, service, withStatus)) }
}

function service({ simulation, params, query }: RouteContext): { json: unknown } {
  const found = findService(simulation.cluster, params[0] ?? '')
  return { json: isTrue(query.get('insertDefaults')) ? withDefaults(found) : found }
}

/** Uses the per-service or per-node index if the filters allow it, to avoid scanning all tasks. */
function tasks({ simulation, query }: RouteContext): { raw: Iterable<string> } {
  const { cluster } = simulation
  const filters = readFilters(query.get('filters'), [
    'id',
    'name',
    'label',
    'service',
    'node',
    'desired-state',
    'runtime',
    '_up-to-date',
  ])
  const serviceIds = filters.values('service')?.map((reference) => findService(cluster, reference).ID)
  const nodeIds = filters.values('node')?.map((reference) => findNode(cluster, reference).ID)
  const states = filters.values('desired-state')
  for (const state of states ?? [])
    if (!taskStates.some((validState) => validState === state))
      throw new DockerApiError(400, `invalid filter 'desired-state=${state}'`)
  const pool: Iterable<DemoTask> = serviceIds
    ? serviceIds.flatMap((id) => [...cluster.tasksOf(id)])
    : nodeIds
      ? nodeIds.flatMap((id) => [...cluster.tasksOn(id)])
      : cluster.tasks.values()
  const wantsCurrent = filters.values('_up-to-date')
  const found = [...pool].filter((task) => {
    const owner = cluster.services.get(task.serviceId)
    return (
      (!nodeIds || (task.nodeId !== null && nodeIds.includes(task.nodeId))) &&
      (!states ||
        states.includes(isPastRunning(task.desired) && !shouldBeRunning(task) ? 'shutdown' : 'running')) &&
      filters.some('id', (id) => task.id.startsWith(id)) &&
      filters.some('name', (name) => nameOf(owner?.Spec.Name, task).startsWith(name)) &&
      filters.labels('label', owner?.Spec.Labels ?? {}) &&
      (!wantsCurrent || (owner !== undefined && !isDirty(cluster, owner, task)))
    )
  })
  return { raw: streamJsonArray(found, (task) => taskJson(cluster, task)) }
}

/** Serializes a JSON array in batches. */
function* streamJsonArray<T>(items: readonly T[], jsonOf: (item: T) => string): Generator<string> {
  const batchSize = 200
  yield '['
  for (let from = 0; from < items.length; from += batchSize)
    yield `${from === 0 ? '' : ','}${items
      .slice(from, from + batchSize)
      .map(jsonOf)
      .join(',')}`
  yield ']'
}

function nameOf(serviceName: string | undefined, task: DemoTask): string {
  return `${serviceName ?? task.serviceId}.${task.slotKey}.${task.id}`
}

function networks({ simulation, query }: RouteContext): { json: unknown } {
  const { cluster } = simulation
  const filters = readFilters(query.get('filters'), [
    'id',
    'name',
    'label',
    'driver',
    'scope',
    'type',
    'dangling',
  ])
  const builtin = new Set(['bridge', 'host', 'none'])
  const found = [...cluster.networks.values()].filter(
    (network) =>
      filters.some('id', (id) => network.Id.startsWith(id)) &&
      filters.some('name', (name) => network.Name.includes(name)) &&
      filters.some('driver', (driver) => network.Driver === driver) &&
      filters.some('scope', (scope) => network.Scope === scope) &&
      filters.some('type', (type) => (type === 'builtin') === builtin.has(network.Name)) &&
      filters.labels('label', network.Labels),
  )
  return { json: found.map((network) => networkView(cluster, network)) }
}

function distribution({ params }: RouteContext): { json: unknown } {
  const name = params[0] ?? ''
  if (/:[^/@]*missing/.test(name))
    throw new DockerApiError(404, `manifest for ${name} not found: manifest unknown: manifest unknown`)
  const requestedDigest = name.split('@')[1]
  return {
    json: {
      Descriptor: {
        mediaType: 'application/vnd.oci.image.index.v1+json',
        digest: requestedDigest ?? digestOf(name),
        size: 1609,
      },
      Platforms: [{ architecture: /:[^/@]*arm64/.test(name) ? 'arm64' : 'amd64', os: 'linux' }],
    },
  }
}
