// Reads the current services, networks, secrets and configs directly from Docker.
import { z } from 'zod'
import { imageOf } from '../../core/compose/convert/updateSpec.ts'
import type { Json } from '../../core/compose/stackRequests.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { askJson } from '../../core/docker/ask.ts'
import { unlistedNetworks } from '../../core/state/read/unlistedNetworks.ts'
import { at, listOf as itemsOf, recordOf, textOf } from '../../../shared/util/json.ts'
import { type Standing, standingOf, standingRecord } from './sentAgain.ts'
import { flag, labelMap, list, listOf, parseRecord, stackOf, text } from '../../core/docker/fields.ts'

export interface LiveService {
  readonly id: string
  /** Version.Index, which an update must send back. */
  readonly version: number
  readonly name: string
  readonly stack: string | null
  readonly labels: Readonly<Record<string, string>>
  readonly spec: Json
  /** The image before the last update. Empty if the service was never updated. */
  readonly imageBefore?: string
  /** Endpoint.Ports, which includes the ports that Docker assigned automatically. */
  readonly endpointPorts?: readonly unknown[]
  readonly standing: Standing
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
  /** Base64. Null for secrets, because Docker never returns their data. */
  readonly data: string | null
  readonly spec: Json
}

/** Covers the whole swarm, because ports and names can conflict with other stacks. */
export interface LiveSwarm {
  readonly services: readonly LiveService[]
  readonly networks: readonly LiveNetwork[]
  readonly secrets: readonly LiveObject[]
  readonly configs: readonly LiveObject[]
}

const versioned = { ID: z.string(), Version: z.object({ Index: z.number() }) }
const serviceRecord = standingRecord.extend({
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

/** Also inspects networks that services use but GET /networks omits. */
export async function readLiveSwarm(engine: Engine, signal: AbortSignal): Promise<LiveSwarm> {
  const all = async (path: string, about: string, query = {}): Promise<unknown[]> =>
    listOf(await askJson(engine, { path, query, about }, signal), about)
  const [rawServices, rawNetworks, secrets, configs] = await Promise.all([
    all('/services', 'the services', { status: true }),
    all('/networks', 'the networks'),
    all('/secrets', 'the secrets'),
    all('/configs', 'the configs'),
  ])
  const services = rawServices.map(liveService)
  const listed = rawNetworks.map(liveNetwork)
  const used = services.flatMap(({ spec }) =>
    itemsOf(at(spec, 'TaskTemplate', 'Networks')).map((use) => textOf(at(use, 'Target'))),
  )
  const others = used.filter((id) => !listed.some((network) => network.id === id))
  return {
    services,
    networks: [...listed, ...(await unlistedNetworks(engine, others, liveNetwork, signal))],
    secrets: secrets.map(liveObject),
    configs: configs.map(liveObject),
  }
}

export function liveService(raw: unknown): LiveService {
  const record = parseRecord(serviceRecord, raw, 'a service')
  const { ID: id, Version, Spec } = record
  const { Name: name, Labels: labels } = Spec
  return {
    id,
    version: Version.Index,
    name,
    stack: stackOf(labels),
    labels,
    spec: Spec,
    imageBefore: imageOf(recordOf(record.PreviousSpec)),
    endpointPorts: record.Endpoint?.Ports ?? [],
    standing: standingOf(record),
  }
}

function liveNetwork(raw: unknown): LiveNetwork {
  const found = parseRecord(networkRecord, raw, 'a network')
  return {
    id: found.Id,
    name: found.Name,
    stack: stackOf(found.Labels),
    scope: found.Scope,
    driver: found.Driver,
    internal: found.Internal,
    attachable: found.Attachable,
    options: found.Options,
    labels: found.Labels,
    subnets: (found.IPAM?.Config ?? []).map(({ Subnet }) => Subnet).filter((each) => each !== ''),
  }
}

export function liveObject(raw: unknown): LiveObject {
  const { ID: id, Version, Spec } = parseRecord(objectRecord, raw, 'a secret or config')
  const { Name: name, Labels: labels, Data: data } = Spec
  return { id, version: Version.Index, name, stack: stackOf(labels), labels, data: data ?? null, spec: Spec }
}

export const networkNames = (networks: readonly LiveNetwork[]): ReadonlyMap<string, string> =>
  new Map(networks.map(({ id, name }) => [id, name]))
