// Helpers for the mounts, replicas and nodes that determine where a service's data is.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { readPorts } from '#shared/services/serviceSettings.ts'
import { formatList } from '#core/actions/previewText.ts'
import { mountsRecord, type Mounts } from '#core/state/records/mountsRecord.ts'
import { summarizeSpec } from './specSummary.ts'
import { constraintFor } from '#shared/swarm/nodeIdentity.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'

type Nodes = ReadonlyMap<string, SwarmNode>

export const readCleanMounts = (spec: ServiceSpec): Mounts =>
  mountsRecord.parse(spec.TaskTemplate?.ContainerSpec?.Mounts)

/** Null for global services and jobs. */
export const replicaCount = (spec: ServiceSpec): number | null =>
  spec.Mode?.Replicated ? (spec.Mode.Replicated.Replicas ?? 1) : null

export function maxTasksPerNode(spec: ServiceSpec): number {
  const hasHostPort = readPorts(spec).some(({ mode, published }) => mode === 'host' && Boolean(published))
  return hasHostPort ? 1 : summarizeSpec(spec).needs.maxPerNode || Infinity
}

export const nodeNames = (ids: readonly string[], nodes: Nodes): string =>
  formatList([...new Set(ids.map((id) => nodes.get(id)?.hostname ?? 'a removed node'))])

/** The error for a service that now runs on a node without its data. */
export function dataLeftBehindError(
  service: string,
  dataNodes: readonly string[],
  runsOn: readonly string[],
  nodes: Nodes,
): AppError {
  const dataNode = dataNodes.length === 1 ? nodes.get(dataNodes[0] ?? '') : undefined
  return new AppError(
    'data.leftBehind',
    `${service} now runs on ${nodeNames(runsOn, nodes)} with an empty or old volume. Its data is still on ${nodeNames(dataNodes, nodes)}.`,
    {
      ...(dataNode && {
        hint: `To move the service back to its data, add the constraint ${constraintFor(dataNode, nodes)}.`,
      }),
      details: { service, dataNodes, runsOn },
    },
  )
}
