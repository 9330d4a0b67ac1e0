// Reads the current services, networks, secrets and configs directly from Docker.
import { z } from 'zod'
import type { Json } from '#core/compose/buildDeployRequests.ts'
import type { Engine } from '#core/docker/engine.ts'
import { readUnlistedNetworks } from '#core/state/read/unlistedNetworks.ts'
import { recordOf, withPath } from '#shared/util/json.ts'
import { type RuntimeStatus, toRuntimeStatus, runtimeStatusRecord } from './redeployImpact.ts'
import { flag, labelMap, list, parseRecord, stackOf, text } from '#core/docker/fieldSchemas.ts'
import { listRawNetworks } from '#core/docker/api/networks.ts'
import { listRawObjects } from '#core/docker/api/objects.ts'
import { listServices } from '#core/docker/api/services.ts'
import { splitUpdatePin } from '../../services/index.ts'
import { RESERVED_PREFIX, isReservedName } from '#core/docker/api/internalConfigs.ts'
import { IDS_PER_REQUEST } from '#core/state/read/tasksByService.ts'
import { versionOf } from '#shared/swarm/secretAndConfigVersions.ts'
import { ONE_OFF_LABEL } from '#shared/model/swarm/service.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { constraintsOf, imageOf, type PortSpec, type ServiceSpec } from '#shared/services/dockerSpec.ts'

export interface LiveService {
  readonly id: string
  /** Docker's `Version.Index`. An update request must include it, so that Docker can detect conflicts. */
  readonly version: number
  readonly name: string
  readonly stack: string | null
  readonly labels: Readonly<Record<string, string>>
  /** Without `pin`, so that a plan does not count it as a change. */
  readonly spec: ServiceSpec
  /** The temporary placement constraints that an unfinished update has left. */
  readonly pin?: readonly string[]
  /** The image before the last update. Empty if the service was never updated. */
  readonly imageBefore?: string
  /** Endpoint.Ports, which includes the ports that Docker assigned automatically. */
  readonly endpointPorts?: readonly PortSpec[]
  readonly status: RuntimeStatus
}
export interface LiveNetwork {
  readonly id: string
  readonly name: string
  readonly stack: string | null
  readonly scope: string
  readonly driver: string
  readonly internal: boolean
  readonly attachable: boolean
  readonly options: Readonly<Record<string, string>>
  readonly labels: Readonly<Record<string, string>>
  readonly subnets: readonly string[]
}
/** A secret or config. */
export interface LiveObject {
  readonly id: string
  readonly version: number
  readonly name: string
  readonly stack: string | null
  readonly labels: Readonly<Record<string, string>>
  /** The base64-encoded content of a config. Null for a secret, because Docker never returns secret data. */
  readonly data: string | null
  readonly spec: Json
}

/** By default, includes the objects of all stacks, because a stack's ports and names can conflict with any of them. */
export interface LiveSwarm {
  readonly services: readonly LiveService[]
  /** The temporary services of `swarmdeck run`, which `services` omits. */
  readonly oneOffs?: readonly LiveService[]
  readonly networks: readonly LiveNetwork[]
  readonly secrets: readonly LiveObject[]
  readonly configs: readonly LiveObject[]
}

export const CONSTRAINTS = ['TaskTemplate', 'Placement', 'Constraints']

const versioned = { ID: z.string(), Version: z.object({ Index: z.number() }) }
const serviceRecord = runtimeStatusRecord.extend({
  ...versioned,
  Spec: z.looseObject({ Name: z.string(), Labels: labelMap }),
  PreviousSpec: z.unknown().optional(),
  Endpoint: z.looseObject({ Ports: list(z.unknown()) }).nullish(),
})
const networkRecord = z.looseObject({
  Id: z.string(),
  Name: z.string(),
  Scope: text,
  Driver: text,
  Internal: flag,
  Attachable: flag,
  Options: labelMap,
  Labels: labelMap,
  IPAM: z.looseObject({ Config: list(z.looseObject({ Subnet: text })) }).nullish(),
})
const objectRecord = z.looseObject({
  ...versioned,
  Spec: z.looseObject({ Name: z.string(), Labels: labelMap, Data: z.string().nullish() }),
})

interface LiveScope {
  /** Limits the services to this stack. */
  readonly stack?: string
  /** Limits the configs to these names and their versions, because Docker lists each config with its content. */
  readonly configs?: readonly string[]
}

async function listConfigs(
  engine: Engine,
  names: LiveScope['configs'],
  signal: AbortSignal,
): Promise<unknown[]> {
  if (names?.length === 0) return []
  const name = [...new Set(names?.map((each) => versionOf(each).base))]
  // Docker matches prefixes, which must not select Swarmdeck's own configs.
  const isUnfiltered =
    name.length === 0 ||
    name.length > IDS_PER_REQUEST ||
    name.some((each) => isReservedName(each) || RESERVED_PREFIX.startsWith(each.toLowerCase()))
  return listRawObjects(engine, 'config', signal, isUnfiltered ? {} : { filters: { name } })
}

/** GET /networks omits some networks that services use, such as `host`. These are inspected individually. */
export async function readLiveSwarm(
  engine: Engine,
  signal: AbortSignal,
  scope: LiveScope = {},
): Promise<LiveSwarm> {
  const [rawServices, rawNetworks, secrets, configs] = await Promise.all([
    listServices(engine, signal, {
      status: true,
      ...(scope.stack !== undefined && { filters: { label: [`${STACK_LABEL}=${scope.stack}`] } }),
    }),
    listRawNetworks(engine, signal),
    listRawObjects(engine, 'secret', signal),
    listConfigs(engine, scope.configs, signal),
  ])
  const services = rawServices.map(parseLiveService)
  const listedNetworks = rawNetworks.map(parseLiveNetwork)
  const usedNetworkIds = services.flatMap(({ spec }) =>
    (spec.TaskTemplate?.Networks ?? []).map((use) => use.Target ?? ''),
  )
  const unlistedIds = usedNetworkIds.filter((id) => !listedNetworks.some((network) => network.id === id))
  return {
    services: services.filter(({ labels }) => !(ONE_OFF_LABEL in labels)),
    oneOffs: services.filter(({ labels }) => ONE_OFF_LABEL in labels),
    networks: [
      ...listedNetworks,
      ...(await readUnlistedNetworks(engine, unlistedIds, parseLiveNetwork, signal)),
    ],
    secrets: secrets.map(parseLiveObject),
    configs: configs.map(parseLiveObject),
  }
}

export function parseLiveService(raw: unknown): LiveService {
  const record = parseRecord(serviceRecord, raw, 'a service')
  const { ID: id, Version, Spec } = record
  const { Name: name, Labels: labels } = Spec
  const spec: ServiceSpec = Spec
  const [own, pin] = splitUpdatePin(constraintsOf(spec))
  return {
    id,
    version: Version.Index,
    name,
    stack: stackOf(labels),
    labels,
    ...(pin.length === 0 ? { spec } : { spec: withPath(spec, CONSTRAINTS, own), pin }),
    imageBefore: imageOf(recordOf(record.PreviousSpec)),
    endpointPorts: record.Endpoint?.Ports.map(recordOf) ?? [],
    status: toRuntimeStatus(record),
  }
}

export function parseLiveNetwork(raw: unknown): LiveNetwork {
  const network = parseRecord(networkRecord, raw, 'a network')
  return {
    id: network.Id,
    name: network.Name,
    stack: stackOf(network.Labels),
    scope: network.Scope,
    driver: network.Driver,
    internal: network.Internal,
    attachable: network.Attachable,
    options: network.Options,
    labels: network.Labels,
    subnets: (network.IPAM?.Config ?? []).map(({ Subnet }) => Subnet).filter((each) => each !== ''),
  }
}

export function parseLiveObject(raw: unknown): LiveObject {
  const { ID: id, Version, Spec } = parseRecord(objectRecord, raw, 'a secret or config')
  const { Name: name, Labels: labels, Data: data } = Spec
  return { id, version: Version.Index, name, stack: stackOf(labels), labels, data: data ?? null, spec: Spec }
}

export const networkNames = (networks: readonly LiveNetwork[]): ReadonlyMap<string, string> =>
  new Map(networks.map(({ id, name }) => [id, name]))
