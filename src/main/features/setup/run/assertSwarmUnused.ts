import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { formatList, pluralize } from '#core/actions/previewText.ts'
import { listRawObjects } from '#core/docker/api/objects.ts'
import type { Engine } from '#core/docker/engine.ts'
import { labelMap, parseRecord, text } from '#core/docker/fieldSchemas.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { verifyLabel } from '../../nodes/index.ts'
import { setupLabel } from '../plan.ts'
import type { RunSpec } from '../setupDocument.ts'

const object = z.object({ Spec: z.object({ Name: text, Labels: labelMap }) })
const TIMEOUT_MS = 10_000

/**
 * Throws AppError `engine.conflict` if the swarm that the setup created has anything that the setup did not add.
 * @returns false if no manager responded, as when the swarm was never created
 */
export async function assertSwarmUnused(
  spec: RunSpec,
  getManager: (signal: AbortSignal) => Promise<Engine>,
  signal: AbortSignal,
): Promise<boolean> {
  const found = await findAdditions(spec, getManager, withTimeout(signal, TIMEOUT_MS)).catch(() => null)
  signal.throwIfAborted()
  if (found === null) return false
  const additions = Object.entries(found).flatMap(([kind, names]) =>
    names.length === 0 ? [] : `${pluralize(names.length, kind)} (${formatList(names)})`,
  )
  if (additions.length === 0) return true
  throw new AppError(
    'engine.conflict',
    `The setup cannot be undone, because the swarm is in use. It has ${formatList(additions)} that the setup did not add.`,
    { hint: 'Remove them first, or remove the nodes one by one on the Nodes page.' },
  )
}

async function findAdditions(
  { setupId, nodeIds, machines }: RunSpec,
  getManager: (signal: AbortSignal) => Promise<Engine>,
  signal: AbortSignal,
): Promise<Record<string, string[]>> {
  const engine = await getManager(signal)
  const listNames = async (kind: 'service' | 'secret' | 'config'): Promise<string[]> =>
    (await listRawObjects(engine, kind, signal, { noTimeout: true }))
      .map((each) => parseRecord(object, each, `a ${kind}`).Spec)
      // Ignore the setup's own services: the network test, and the sample service from earlier releases.
      .filter(({ Labels }) => ![Labels[verifyLabel], Labels[setupLabel]].includes(setupId))
      .map(({ Name }) => Name)
  const [service, secret, config, nodes] = await Promise.all([
    listNames('service'),
    listNames('secret'),
    listNames('config'),
    listNodes(engine, signal),
  ])
  const addedNodeIds = new Set(Object.values(nodeIds))
  const hosts = new Set(machines.map(({ name }) => name))
  const others = nodes.filter(({ id, hostname }) => !addedNodeIds.has(id) && !hosts.has(hostname))
  return { service, secret, config, node: others.map(({ hostname }) => hostname) }
}
