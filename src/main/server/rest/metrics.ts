// REST: measured figures, now and over time. Those of now are in /metrics, too.
import { z } from 'zod'
import type { Client } from '../../../shared/contract/index.ts'
import { metricsRange } from '../../../shared/model/metrics.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Service } from '../../../shared/model/service.ts'
import { checked, chosenConnection, data, type Route } from './route.ts'

/** What cannot be told is null. */
export interface NamedFigures {
  readonly nodes: ReadonlyArray<{
    readonly id: string
    readonly name: string
    /** 0 to 100 of all cores together. */
    readonly cpuPercent: number | null
    readonly cores: number
    readonly memoryUsed: number | null
    readonly memoryTotal: number
    readonly diskUsed: number | null
    readonly diskTotal: number | null
    /** When it was read; null where it never was. */
    readonly at: string | null
  }>
  readonly services: ReadonlyArray<{
    readonly name: string
    /** As docker stats: 100 is one core. */
    readonly cpuPercent: number | null
    readonly memoryUsed: number | null
    readonly restarts: number
  }>
  /** Nodes that tell less than they should, and why. */
  readonly unreached: readonly object[]
}

/** What a cluster consists of, whether it can be measured or not. */
export interface Members {
  readonly nodes: readonly SwarmNode[]
  readonly services: readonly Service[]
}
export async function membersOf(client: Client, connectionId: string, signal: AbortSignal): Promise<Members> {
  const asked = [{ connectionId }, { signal }] as const
  const [nodes, services] = await Promise.all([client.nodes.list(...asked), client.services.list(...asked)])
  return { nodes, services }
}

/** The figures of a cluster, read now, under the names that people know. */
export async function namedFigures(
  client: Client,
  connectionId: string,
  signal: AbortSignal,
  members?: Members,
): Promise<NamedFigures> {
  const [figures, { nodes, services }] = await Promise.all([
    client.metrics.now({ connectionId }, { signal }),
    members ?? membersOf(client, connectionId, signal),
  ])
  const ofNode = new Map(figures.nodes.map((node) => [node.nodeId, node]))
  const ofService = new Map(figures.services.map((service) => [service.serviceId, service]))
  const nameOf = new Map(nodes.map(({ id, hostname }) => [id, hostname]))
  return {
    nodes: nodes.map(({ id, hostname, nanoCpus, memoryBytes }) => {
      const read = ofNode.get(id)
      return {
        id,
        name: hostname,
        cpuPercent: read?.cpuPercent ?? null,
        cores: read?.cores ?? nanoCpus / 1e9,
        memoryUsed: read?.memoryUsed ?? null,
        memoryTotal: read?.memoryTotal ?? memoryBytes,
        diskUsed: read?.diskUsed ?? null,
        diskTotal: read?.diskTotal ?? null,
        at: read?.at ?? null,
      }
    }),
    services: services.map(({ id, name, restarts }) => {
      const { cpuPercent = null, memoryUsed = null } = ofService.get(id) ?? {}
      return { name, cpuPercent, memoryUsed, restarts }
    }),
    unreached: figures.missing.map(({ nodeId, error: { message, code, hint } }) => ({
      node: nameOf.get(nodeId) ?? nodeId,
      error: message,
      code,
      hint,
    })),
  }
}

const past = z.object({ range: metricsRange.default('1h') })

/** @param idOf what the path names */
const history = (
  kind: 'node' | 'service',
  path: string,
  idOf: (client: Client, connectionId: string, name: string, signal: AbortSignal) => Promise<string>,
): Route => ({
  method: 'GET',
  path: `/api/swarm/${path}/:name/metrics`,
  run: async (request) => {
    const { client, param, query, signal } = request
    const { range } = checked(past, { range: query.get('range') ?? undefined })
    const connectionId = await chosenConnection(request)
    const id = await idOf(client, connectionId, param('name'), signal)
    return data(await client.metrics.history({ connectionId, subject: { kind, id }, range }, { signal }))
  },
})

export const metricsRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/swarm/metrics',
    run: async (request) => {
      const connectionId = await chosenConnection(request)
      const { unreached, ...figures } = await namedFigures(request.client, connectionId, request.signal)
      return { kind: 'data', data: figures, beside: { unreached } }
    },
  },
  history(
    'node',
    'nodes',
    async (client, connectionId, node, signal) =>
      (await client.nodes.get({ connectionId, node }, { signal })).id,
  ),
  history(
    'service',
    'services',
    async (client, connectionId, service, signal) =>
      (await client.services.get({ connectionId, service }, { signal })).id,
  ),
]
