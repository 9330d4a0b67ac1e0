// Leads from a failed request to the node's connection settings, where the user can trust its host key or log in.
import { Button } from '@mantine/core'
import { Link } from 'react-router'
import type { AppErrorData } from '#shared/errors.ts'
import { address } from '#api/pageUrls.ts'
import { isNodeConnectionError } from './formatNodeConnection.ts'

interface ConnectNodeLinkProps {
  readonly connectionId: string
  readonly node: { readonly id: string; readonly hostname: string } | null
  readonly error: AppErrorData | null
}

/** Renders nothing if the error has another cause. */
export function ConnectNodeLink({ connectionId, node, error }: ConnectNodeLinkProps) {
  if (node === null || error === null || !isNodeConnectionError(error)) return null
  return (
    <Button size="xs" variant="default" component={Link} to={address.node(connectionId, node.id, 'details')}>
      Connect {node.hostname}…
    </Button>
  )
}
