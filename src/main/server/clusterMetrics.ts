// The current metrics of a cluster, for both REST and Prometheus.
import { z } from 'zod'
import type { Client } from '#shared/contract/index.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'

/** Metrics with the names of their nodes and services. A value is null if it could not be measured. */
export const namedMetrics = z.object({
  nodes: z.array(
    z.object({
      id: z.string(),
      name: z.string(),
      /** 0 to 100 across all cores. */
      cpuPercent: z.number().nullable(),
      cores: z.number(),
      memoryUsed: z.number().nullable(),
      memoryTotal: z.number(),
      diskUsed: z.number().nullable(),
      diskTotal: z.number().nullable(),
      /** The time of the last sample, or null if there is none. */
      at: z.string().nullable(),
    }),
  ),
  services: z.array(
    z.object({
      name: z.string(),
      /** As in `docker stats`, 100 is one full core. */
      cpuPercent: z.number().nullable(),
      memoryUsed: z.number().nullable(),
      restarts: z.number(),
    }),
  ),
})
export interface NamedMetrics extends z.infer<typeof namedMetrics> {
  /** The nodes whose metrics could not be read, each with its error. */
  readonly unreached: readonly object[]
}

/** All nodes and services, including those without metrics. */
export interface NodesAndServices {
  readonly nodes: readonly SwarmNode[]
  readonly services: readonly Service[]
}
export async function listNodesAndServices(
  client: Client,
  connectionId: string,
  signal: AbortSignal,
): Promise<NodesAndServices> {
  const args = [{ connectionId }, { signal }] as const
  const [nodes, services] = await Promise.all([client.nodes.list(...args), client.services.list(...args)])
  return { nodes, services }
}

/** Reads the current metrics and adds the names of nodes and services. */
export async function readNamedMetrics(
  client: Client,
  connectionId: string,
  signal: AbortSignal,
  nodesAndServices?: NodesAndServices,
): Promise<NamedMetrics> {
  const [metrics, { nodes, services }] = await Promise.all([
    client.metrics.now({ connectionId }, { signal }),
    nodesAndServices ?? listNodesAndServices(client, connectionId, signal),
  ])
  const metricsByNode = new Map(metrics.nodes.map((node) => [node.nodeId, node]))
  const metricsByService = new Map(metrics.services.map((service) => [service.serviceId, service]))
  const hostnames = new Map(nodes.map(({ id, hostname }) => [id, hostname]))
  return {
    nodes: nodes.map(({ id, hostname, nanoCpus, memoryBytes }) => {
      const sample = metricsByNode.get(id)
      return {
        id,
        name: hostname,
        cpuPercent: sample?.cpuPercent ?? null,
        cores: sample?.cores ?? nanoCpus / 1e9,
        memoryUsed: sample?.memoryUsed ?? null,
        memoryTotal: sample?.memoryTotal ?? memoryBytes,
        diskUsed: sample?.diskUsed ?? null,
        diskTotal: sample?.diskTotal ?? null,
        at: sample?.at ?? null,
      }
    }),
    services: services.map(({ id, name, restarts }) => {
      const { cpuPercent = null, memoryUsed = null } = metricsByService.get(id) ?? {}
      return { name, cpuPercent, memoryUsed, restarts }
    }),
    unreached: metrics.missing.map(({ nodeId, error: { message, code, hint } }) => ({
      node: hostnames.get(nodeId) ?? nodeId,
      error: message,
      code,
      hint,
    })),
  }
}
