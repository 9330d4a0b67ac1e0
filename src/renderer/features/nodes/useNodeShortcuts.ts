// Single-key shortcuts for a node's row and page. They are listed in appShell/shortcuts.ts.
import { useCallback } from 'react'
import { useNavigate } from 'react-router'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { address } from '#api/pageUrls.ts'
import { useConnectionId, useHasServers } from '#api/clusterHooks.ts'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { useOpenTerminal } from '../terminals/useTerminals.ts'

export function useNodeShortcuts(): (key: string, node: SwarmNode) => void {
  const connectionId = useConnectionId()
  const hasServers = useHasServers()
  const isBlocked = useDisabledReason() !== null || !hasServers
  const navigate = useNavigate()
  const openTerminal = useOpenTerminal()
  return useCallback(
    (key, { id }) => {
      if (key === 'l') void navigate(address.node(connectionId, id, 'logs'))
      if (key === 't' && !isBlocked) openTerminal(connectionId, { kind: 'node', id })
    },
    [connectionId, isBlocked, navigate, openTerminal],
  )
}
