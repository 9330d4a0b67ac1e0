// Routes that change the simulated swarm.
import { z } from 'zod'
import { DockerApiError } from '../dockerApiError.ts'
import { nodeSpec, serviceSpec } from '../swarmObjectSchemas.ts'
import { addNetwork } from '../seed/networks.ts'
import { findNetwork, findNode, findService } from '../swarm/findObject.ts'
import { removeNode, updateNode } from '../swarm/nodes.ts'
import { createService, removeService, updateService, parseVersion } from '../swarm/services.ts'
import { isTrue } from './readRoutes.ts'
import type { RouteResponse, RouteContext, Route } from './router.ts'

const networkBodySchema = z.looseObject({
  Name: z.string().min(1),
  Driver: z.string().optional(),
  Scope: z.string().optional(),
  Internal: z.boolean().optional(),
  Attachable: z.boolean().optional(),
  Labels: z.record(z.string(), z.string()).nullish(),
  Options: z.record(z.string(), z.string()).nullish(),
  IPAM: z.looseObject({ Config: z.array(z.looseObject({ Subnet: z.string() })).nullish() }).nullish(),
})

export const writeRoutes: readonly Route[] = [
  { method: 'POST', path: '/services/create', handle: create },
  { method: 'POST', path: '/services/*/update', handle: update },
  {
    method: 'DELETE',
    path: '/services/*',
    handle: ({ simulation: { cluster, orchestrator }, params }) => {
      removeService(cluster, orchestrator, findService(cluster, params[0] ?? ''))
      return {}
    },
  },
  { method: 'POST', path: '/nodes/*/update', handle: changeNode },
  {
    method: 'DELETE',
    path: '/nodes/*',
    handle: ({ simulation: { cluster }, params, query }) => {
      removeNode(cluster, findNode(cluster, params[0] ?? ''), isTrue(query.get('force')))
      return {}
    },
  },
  { method: 'POST', path: '/networks/create', handle: createNetwork },
  { method: 'DELETE', path: '/networks/*', handle: removeNetwork },
]

async function create({ simulation: { cluster, orchestrator }, body }: RouteContext): Promise<RouteResponse> {
  const service = createService(cluster, orchestrator, await body(serviceSpec))
  return { status: 201, json: { ID: service.ID, Warnings: null } }
}

async function update({
  simulation: { cluster, orchestrator },
  params,
  query,
  body,
}: RouteContext): Promise<RouteResponse> {
  const version = parseVersion(query.get('version'), 'service')
  const rollback = query.get('rollback') ?? ''
  if (!['', 'none', 'previous'].includes(rollback))
    throw new DockerApiError(400, `unrecognized rollback option ${rollback}`)
  const authFrom = query.get('registryAuthFrom') ?? ''
  if (!['', 'spec', 'previous-spec'].includes(authFrom))
    throw new DockerApiError(400, `unsupported registryAuthFrom value: "${authFrom}"`)
  const spec = await body(serviceSpec)
  const service = findService(cluster, params[0] ?? '')
  updateService(cluster, orchestrator, service, version, rollback === 'previous' ? 'previous' : spec)
  return { json: { Warnings: null } }
}

async function changeNode({
  simulation: { cluster, orchestrator },
  params,
  query,
  body,
}: RouteContext): Promise<RouteResponse> {
  const version = parseVersion(query.get('version'), 'node')
  const spec = await body(nodeSpec)
  updateNode(cluster, orchestrator, findNode(cluster, params[0] ?? ''), version, spec)
  return {}
}

async function createNetwork({ simulation: { cluster }, body }: RouteContext): Promise<RouteResponse> {
  const input = await body(networkBodySchema)
  for (const existing of cluster.networks.values())
    if (existing.Name === input.Name)
      throw new DockerApiError(409, `network with name ${input.Name} already exists`)
  const isSwarm = input.Driver === 'overlay' || input.Scope === 'swarm'
  const network = addNetwork(cluster, {
    Name: input.Name,
    Driver: input.Driver ?? 'bridge',
    Scope: isSwarm ? 'swarm' : 'local',
    Subnet: input.IPAM?.Config?.[0]?.Subnet ?? `10.201.${cluster.networks.size % 250}.0/24`,
    Internal: input.Internal ?? false,
    Attachable: input.Attachable ?? false,
    Labels: input.Labels ?? {},
    ...(input.Options ? { Options: input.Options } : {}),
  })
  cluster.emit('network', 'create', network.Id, { name: network.Name, type: network.Driver })
  return { status: 201, json: { Id: network.Id, Warning: '' } }
}

function removeNetwork({ simulation: { cluster }, params }: RouteContext): RouteResponse {
  const network = findNetwork(cluster, params[0] ?? '')
  if (['bridge', 'host', 'none'].includes(network.Name))
    throw new DockerApiError(403, `${network.Name} is a pre-defined network and cannot be removed`)
  for (const service of cluster.services.values())
    if ((service.Spec.TaskTemplate.Networks ?? []).some((attached) => attached.Target === network.Id))
      throw new DockerApiError(
        400,
        `rpc error: code = FailedPrecondition desc = network ${network.Id} is in use by service ${service.ID}`,
      )
  cluster.networks.delete(network.Id)
  cluster.emit('network', 'remove', network.Id, { name: network.Name, type: network.Driver })
  return { status: 204 }
}
