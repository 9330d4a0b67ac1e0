import { byName } from '#shared/text/naturalSort.ts'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Engine } from '../../docker/engine.ts'
import { requestItems } from '../../docker/readRequests.ts'
import type { ResponseComparer } from '../../docker/responseComparer.ts'
import { inspectNodeById } from '../../docker/api/nodes.ts'
import { normalizeNode } from '../records/nodeRecord.ts'

/**
 * Lists all nodes, with managers first and each role sorted by hostname.
 * @param comparer lets a poller skip parsing if the response is the same as last time
 */
export async function listNodes(
  engine: Engine,
  signal: AbortSignal,
  comparer?: ResponseComparer,
): Promise<SwarmNode[]> {
  const nodes: SwarmNode[] = []
  for await (const items of await requestItems(
    engine,
    { path: '/nodes', about: 'the nodes' },
    signal,
    comparer,
  ))
    nodes.push(...items.map(normalizeNode))
  return nodes.sort((a, b) => a.role.localeCompare(b.role) || byName(a.hostname, b.hostname))
}

/**
 * One node by id or host name. GET /nodes/ID.
 * @throws AppError `engine.notFound`; `input.invalid` if several nodes share that name
 */
export async function getNode(engine: Engine, reference: string, signal: AbortSignal): Promise<SwarmNode> {
  return normalizeNode(await inspectNode(engine, reference, signal))
}

/**
 * Returns Docker's inspect output for a node ID or hostname.
 * @throws the same errors as getNode
 */
export async function inspectNode(engine: Engine, reference: string, signal: AbortSignal): Promise<unknown> {
  const subject = `node ${reference}`
  const raw = await inspectNodeById(engine, reference, signal)
  const node = normalizeNode(raw)
  // Verify the match. Docker accepts any ID prefix, so a mistyped name could match the ID of another node.
  const isMatch = node.id === reference || node.hostname === reference || isIdPrefix(node.id, reference)
  if (!isMatch) throw new AppError('engine.notFound', `There is no ${subject}.`)
  return raw
}

/**
 * Whether `reference` is a short form of the ID. Requires at least 8 characters, to avoid accidental matches.
 */
export const isIdPrefix = (id: string, reference: string): boolean =>
  reference.length >= 8 && id.startsWith(reference)
