// Subscribes to the status of a cluster's node connections.
import { useCallback, useMemo } from 'react'
import type { AppErrorData } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { NodeConnectionInfo } from '#shared/model/nodeConnection.ts'
import { isNodeDisconnected } from '#shared/swarm/capabilities.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useLatestStreamItem } from '#api/useLatestStreamItem.ts'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { useMetrics } from '#api/useMetrics.ts'

export interface NodeConnections {
  /** Swarmdeck's connection to each node, by node ID. Null while loading. */
  readonly links: ReadonlyMap<string, NodeConnectionInfo> | null
  readonly error: AppErrorData | null
}

export function useNodeConnections(connectionId: string): NodeConnections {
  const client = useClient()
  const { value, error } = useLatestStreamItem(
    useCallback(
      (signal: AbortSignal) => client.nodes.watchLinks({ connectionId }, { signal }),
      [client, connectionId],
    ),
  )
  const links = useMemo(
    () => (value === null ? null : new Map(value.map((link) => [link.nodeId, link]))),
    [value],
  )
  return { links, error }
}

/**
 * Returns the nodes that are ready in the swarm but provide no metrics. The usual cause is that Swarmdeck lacks
 * their SSH host keys or credentials.
 */
export function useUnconnectedNodes(): readonly SwarmNode[] {
  const { missing } = useMetrics()
  return useClusterSelect((state) => state.nodes).filter(
    ({ id, state }) => state === 'ready' && isNodeDisconnected(missing.get(id)),
  )
}
