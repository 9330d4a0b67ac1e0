// Routes for secrets and configs. As in Docker, a secret's data cannot be read back.
import { z } from 'zod'
import type { DemoSecret } from '../swarmObjectSchemas.ts'
import { DockerApiError, rpcError } from '../dockerApiError.ts'
import type { Cluster } from '../swarm/cluster.ts'
import { findByIdPrefix } from '../swarm/findObject.ts'
import { parseVersion } from '../swarm/services.ts'
import { readFilters } from './filters.ts'
import type { RouteResponse, RouteContext, Route } from './router.ts'

type Kind = 'secret' | 'config'

const bodySchema = z.looseObject({
  Name: z.string().default(''),
  Labels: z.record(z.string(), z.string()).nullish(),
  Data: z.string().optional(),
  Templating: z.looseObject({ Name: z.string() }).nullish(),
  Driver: z.looseObject({ Name: z.string() }).nullish(),
})

export const secretRoutes: readonly Route[] = (['secret', 'config'] as const).flatMap((kind): Route[] => [
  { method: 'GET', path: `/${kind}s`, handle: (call) => list(call, kind) },
  { method: 'POST', path: `/${kind}s/create`, handle: (call) => create(call, kind) },
  {
    method: 'GET',
    path: `/${kind}s/*`,
    handle: ({ simulation, params }) => ({ json: find(simulation.cluster, kind, params[0] ?? '') }),
  },
  { method: 'POST', path: `/${kind}s/*/update`, handle: (call) => update(call, kind) },
  { method: 'DELETE', path: `/${kind}s/*`, handle: (call) => remove(call, kind) },
])

function getCollection(cluster: Cluster, kind: Kind): Map<string, DemoSecret> {
  return kind === 'secret' ? cluster.secrets : cluster.configs
}

function find(cluster: Cluster, kind: Kind, reference: string): DemoSecret {
  for (const existing of getCollection(cluster, kind).values())
    if (existing.Spec.Name === reference) return existing
  return findByIdPrefix(getCollection(cluster, kind), reference, kind)
}

function list({ simulation, query }: RouteContext, kind: Kind): RouteResponse {
  const filters = readFilters(query.get('filters'), ['id', 'name', 'names', 'label'])
  const found = [...getCollection(simulation.cluster, kind).values()].filter(
    ({ ID, Spec }) =>
      filters.some('id', (id) => ID.startsWith(id)) &&
      // Docker's index has each name in lowercase, followed by NUL.
      filters.some('name', (name) => `${Spec.Name}\0`.toLowerCase().startsWith(name.toLowerCase())) &&
      filters.some('names', (name) => Spec.Name === name) &&
      filters.labels('label', Spec.Labels),
  )
  return { json: found }
}

async function create({ simulation: { cluster }, body }: RouteContext, kind: Kind): Promise<RouteResponse> {
  const { Name, Labels, Data, Templating, Driver } = await body(bodySchema)
  if (!/^[a-zA-Z0-9]+(?:[a-zA-Z0-9-_.]*[a-zA-Z0-9])?$/.test(Name) || Name.length > 64)
    throw rpcError(400, 'InvalidArgument', `invalid name, only 64 [a-zA-Z0-9-_.] characters allowed`)
  for (const existing of getCollection(cluster, kind).values())
    if (existing.Spec.Name === Name) throw rpcError(409, 'AlreadyExists', `${kind} ${Name} already exists`)
  const stamp = cluster.clock.stamp()
  const created: DemoSecret = {
    ID: cluster.random.id(),
    Version: { Index: cluster.nextIndex() },
    CreatedAt: stamp,
    UpdatedAt: stamp,
    Spec: {
      Name,
      Labels: Labels ?? {},
      ...(kind === 'config' && Data !== undefined ? { Data } : {}),
      ...(Templating ? { Templating } : {}),
      ...(Driver ? { Driver } : {}),
    },
  }
  getCollection(cluster, kind).set(created.ID, created)
  if (kind === 'secret') cluster.secretValues.set(created.ID, Data ?? '')
  cluster.emit(kind, 'create', created.ID, { name: Name })
  return { status: 201, json: { ID: created.ID } }
}

/** Only labels can be changed. */
async function update(
  { simulation: { cluster }, params, query, body }: RouteContext,
  kind: Kind,
): Promise<RouteResponse> {
  const version = parseVersion(query.get('version'), kind)
  const { Name, Labels, Data } = await body(bodySchema)
  const found = find(cluster, kind, params[0] ?? '')
  const value = found.Spec.Data ?? cluster.secretValues.get(found.ID)
  // As in Docker, an attempt to change the name or data is rejected before the object version is checked.
  if (Name !== found.Spec.Name || (Data !== undefined && Data !== value))
    throw rpcError(400, 'InvalidArgument', 'only updates to Labels are allowed')
  if (found.Version.Index !== version)
    throw new DockerApiError(500, 'rpc error: code = Unknown desc = update out of sequence')
  const changed: DemoSecret = {
    ...found,
    Version: { Index: cluster.nextIndex() },
    UpdatedAt: cluster.clock.stamp(),
    Spec: { ...found.Spec, Labels: Labels ?? {} },
  }
  getCollection(cluster, kind).set(found.ID, changed)
  cluster.emit(kind, 'update', found.ID, { name: Name })
  return {}
}

function remove({ simulation: { cluster }, params }: RouteContext, kind: Kind): RouteResponse {
  const found = find(cluster, kind, params[0] ?? '')
  for (const service of cluster.services.values()) {
    const container = service.Spec.TaskTemplate.ContainerSpec
    const uses =
      kind === 'secret'
        ? container?.Secrets?.some((used) => used.SecretID === found.ID)
        : container?.Configs?.some((used) => used.ConfigID === found.ID)
    if (uses)
      throw new DockerApiError(
        400,
        `rpc error: code = InvalidArgument desc = ${kind} '${found.Spec.Name}' is in use by the following service: ${service.Spec.Name}`,
      )
  }
  getCollection(cluster, kind).delete(found.ID)
  cluster.secretValues.delete(found.ID)
  cluster.emit(kind, 'remove', found.ID, { name: found.Spec.Name })
  return { status: 204 }
}
