// Caches the pending updates of a cluster's nodes, and limits how many nodes are checked at once.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { NodeUpdates } from '#shared/model/nodeUpdates.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { Semaphore } from '#core/jobs/semaphore.ts'
import type { Server } from './sshPackageManager.ts'

const MAX_CONCURRENT_NODES = 4
const RESULT_TTL_MS = 30 * 60_000
const ERROR_TTL_MS = 30_000

export type UpdateCache = ReturnType<typeof createUpdateCache>

export function createUpdateCache(
  getServer: (node: SwarmNode) => Pick<Server, 'inspect'>,
  signal: AbortSignal,
) {
  const entries = new Map<string, { result: Promise<NodeUpdates>; expiresAt: number }>()
  const slots = new Semaphore(MAX_CONCURRENT_NODES)

  async function check(node: SwarmNode, refresh: boolean): Promise<NodeUpdates> {
    const { id: nodeId, hostname, engineVersion } = node
    const release = await slots.acquire(signal)
    const common = { nodeId, hostname, engineVersion, checkedAt: new Date().toISOString() }
    try {
      if (node.state === 'down') throw new AppError('nodeLink.none', `${hostname} is down.`)
      return {
        ...common,
        pending: await getServer(node).inspect(refresh ? 'refresh' : 'user', signal),
        error: null,
      }
    } catch (error) {
      return { ...common, pending: null, error: toAppError(error, `the updates of ${hostname}`).toData() }
    } finally {
      release()
    }
  }

  return {
    async read(node: SwarmNode, refresh = false): Promise<NodeUpdates> {
      const cached = entries.get(node.id)
      if (!refresh && cached !== undefined && cached.expiresAt > Date.now()) return cached.result
      const entry = { result: check(node, refresh), expiresAt: Infinity }
      entries.set(node.id, entry)
      const result = await entry.result
      entry.expiresAt = Date.now() + (result.error === null ? RESULT_TTL_MS : ERROR_TTL_MS)
      return result
    },
    invalidate: (nodeId: string): void => void entries.delete(nodeId),
  }
}
