// Subscribes to the status of a cluster's node connections.
import { useCallback, useMemo } from 'react'
import type { AppErrorData } from '../../../shared/errors.ts'
import type { NodeConnectionInfo } from '../../../shared/model/nodeConnection.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { useLatestStreamItem } from '../../api/useLatestStreamItem.ts'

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
