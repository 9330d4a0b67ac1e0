// The current metrics of a cluster, for both REST and Prometheus.
import type { Client } from '../../shared/contract/index.ts'
import type { SwarmNode } from '../../shared/model/node.ts'
import type { Service } from '../../shared/model/service.ts'

/** Unavailable values are null. */
export interface NamedFigures {
  readonly nodes: ReadonlyArray<{
    readonly id: string
    readonly name: string
    /** 0 to 100 across all cores. */
    readonly cpuPercent: number | null
    readonly cores: number
    readonly memoryUsed: number | null
    readonly memoryTotal: number
    readonly diskUsed: number | null
    readonly diskTotal: number | null
    /** The time of the last sample, or null if there is none. */
    readonly at: string | null
  }>
  readonly services: ReadonlyArray<{
    readonly name: string
    /** As in `docker stats`, 100 is one full core. */
    readonly cpuPercent: number | null
    readonly memoryUsed: number | null
    readonly restarts: number
  }>
  /** Nodes with missing metrics, and the reason. */
  readonly unreached: readonly object[]
}

/** All nodes and services, including those without metrics. */
export interface Members {
  readonly nodes: readonly SwarmNode[]
  readonly services: readonly Service[]
}
export async function membersOf(client: Client, connectionId: string, signal: AbortSignal): Promise<Members> {
  const asked = [{ connectionId }, { signal }] as const
  const [nodes, services] = await Promise.all([client.nodes.list(...asked), client.services.list(...asked)])
  return { nodes, services }
}

/** Reads the current metrics and adds the names of nodes and services. */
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
