// Operating system updates for nodes.
import type { Handlers } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { NetworkState } from '#shared/model/setup/networkTest.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { bindTools } from '#core/actions/defineAction.ts'
import type { Core } from '#core/core.ts'
import { isSimulated } from '../nodes/index.ts'
import { nodeUpdateActions } from './actions.ts'
import { createDemoServer } from './demoPackageManager.ts'
import { createSshServer, type Server } from './sshPackageManager.ts'
import { createUpdateCache, type UpdateCache } from './updateCache.ts'
import { findNode } from './updatePlan.ts'
import type { UpdateTools } from './updateTools.ts'

interface NodeUpdatesDeps {
  readonly testNetwork: (connectionId: string) => Promise<NetworkState>
}

export function createNodeUpdatesFeature(
  { clusters, nodeConnections, work }: Core,
  { testNetwork }: NodeUpdatesDeps,
) {
  const caches = new Map<string, UpdateCache>()
  const demoServers = new Map<string, Server>()
  const running = new Set<string>()

  function getServer(connectionId: string, node: SwarmNode, isUpdating = false): Server {
    if (!isSimulated(node))
      return createSshServer(node, (signal) => {
        // Logins and sudo can fail briefly during an upgrade or a reboot. `poll` limits the attempts.
        if (isUpdating) nodeConnections.forgetRefusals(connectionId, node.id)
        return nodeConnections.host(connectionId, node.id, signal)
      })
    const key = `${connectionId} ${node.id}`
    const server = demoServers.get(key) ?? createDemoServer(node)
    demoServers.set(key, server)
    return server
  }

  function getCache(connectionId: string): UpdateCache {
    const cache =
      caches.get(connectionId) ?? createUpdateCache((node) => getServer(connectionId, node), work.signal)
    caches.set(connectionId, cache)
    return cache
  }

  const readNodes = async (connectionId: string, signal: AbortSignal) => [
    ...(await clusters.get(connectionId).feed.synced(signal)).nodes.values(),
  ]
  const readAll = async (connectionId: string, refresh: boolean, signal: AbortSignal) =>
    Promise.all(
      (await readNodes(connectionId, signal)).map((node) => getCache(connectionId).read(node, refresh)),
    )

  const nodeUpdates: Handlers['nodeUpdates'] = {
    list: ({ connectionId }, { signal }) => readAll(connectionId, false, signal),
    get: async ({ connectionId, node }, { signal }) => {
      const found = findNode(await readNodes(connectionId, signal), node)
      return getCache(connectionId).read(found)
    },
    check: async ({ connectionId }, { signal }) => {
      const { name, readOnly } = clusters.connection(connectionId)
      if (readOnly)
        throw new AppError('connection.readOnly', `${name} is read-only, so it cannot be changed.`)
      return readAll(connectionId, true, signal)
    },
  }
  return {
    handlers: { nodeUpdates },
    actions: bindTools(nodeUpdateActions, (tools): UpdateTools => ({
      ...tools,
      updates: {
        cache: getCache(tools.connection.id),
        server: (node) => getServer(tools.connection.id, node, true),
        testNetwork: () => testNetwork(tools.connection.id),
        running,
        quitSignal: work.signal,
      },
    })),
  }
}
