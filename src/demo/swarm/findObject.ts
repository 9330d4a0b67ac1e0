// Finds an object by full ID, name or ID prefix, as Docker does.
import { DockerApiError } from '../dockerApiError.ts'
import type { DemoNetwork, DemoNode, DemoService, DemoTask } from '../swarmObjectSchemas.ts'
import type { Cluster } from './cluster.ts'

export function findService(cluster: Cluster, reference: string): DemoService {
  const byName = cluster.services.get(cluster.serviceIdByName.get(reference) ?? '')
  return cluster.services.get(reference) ?? byName ?? findByIdPrefix(cluster.services, reference, 'service')
}

export function findNode(cluster: Cluster, reference: string): DemoNode {
  if (reference === 'self') for (const node of cluster.nodes.values()) return node
  const exact = cluster.nodes.get(reference)
  if (exact) return exact
  const matches = [...cluster.nodes.values()].filter((node) => node.Description.Hostname === reference)
  if (matches.length > 1) throw ambiguous('node', reference, matches.length)
  return matches[0] ?? findByIdPrefix(cluster.nodes, reference, 'node')
}

export function findTask(cluster: Cluster, reference: string): DemoTask {
  return cluster.tasks.get(reference) ?? findByIdPrefix(cluster.tasks, reference, 'task')
}

export function findNetwork(cluster: Cluster, reference: string): DemoNetwork {
  const exact = cluster.networks.get(reference)
  if (exact) return exact
  for (const network of cluster.networks.values()) if (network.Name === reference) return network
  return findByIdPrefix(cluster.networks, reference, 'network')
}

export function findByIdPrefix<T>(objects: ReadonlyMap<string, T>, reference: string, kind: string): T {
  const found: T[] = []
  if (reference !== '') for (const [id, object] of objects) if (id.startsWith(reference)) found.push(object)
  if (found.length > 1) throw ambiguous(kind, reference, found.length)
  const [only] = found
  if (only === undefined) throw new DockerApiError(404, `${kind} ${reference} not found`)
  return only
}

function ambiguous(kind: string, reference: string, matches: number): DockerApiError {
  return new DockerApiError(400, `${kind} ${reference} is ambiguous (${matches} matches found)`)
}
