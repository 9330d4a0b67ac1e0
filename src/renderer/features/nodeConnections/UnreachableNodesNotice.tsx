// Lists the nodes that could not be queried, with the error and a link to their connection settings.
import { Button } from '@mantine/core'
import { useState } from 'react'
import { Link } from 'react-router'
import type { NodeReadStatus } from '#shared/model/data/volume.ts'
import { address } from '#api/pageUrls.ts'
import { formatPlural } from '#ui/format.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { ConnectNodesButton } from './ConnectNodesButton.tsx'
import classes from './UnreachableNodesNotice.module.css'

export interface UnreachableNodesNoticeProps {
  readonly connectionId: string
  readonly nodes: readonly NodeReadStatus[]
  /** A plural noun for the data that could not be loaded, such as `volumes`. */
  readonly subject: string
  readonly onRetry: () => void
}

const isShareHang = (error: NodeReadStatus['error']): boolean => error?.code === 'volume.mountFailed'

/** Renders nothing if every node responded. */
export function UnreachableNodesNotice({
  connectionId,
  nodes,
  subject,
  onRetry,
}: UnreachableNodesNoticeProps) {
  const missing = nodes.filter(({ state }) => state === 'failed')
  const [open, setOpen] = useState(false)
  if (missing.length === 0) return null
  const isCollapsed = missing.length > 2 && !open
  return (
    <div className={classes.missing} role="status">
      <StatusGlyph status="warn" size={14} />
      <div className={classes.missingWords}>
        <b>
          {missing.length} of {formatPlural(nodes.length, 'node')} could not be queried, so their {subject}{' '}
          are not shown.
          {missing.some(({ error }) => isShareHang(error)) && ' A network share is not responding.'}
        </b>
        {!isCollapsed && (
          <ul>
            {missing.map(({ nodeId, hostname, error }) => (
              <li key={nodeId}>
                <b>{hostname}</b>: {error?.message}{' '}
                {isShareHang(error) ? (
                  error?.hint
                ) : (
                  <Link to={address.node(connectionId, nodeId, 'details')}>Fix the connection</Link>
                )}
              </li>
            ))}
          </ul>
        )}
      </div>
      <div className={classes.missingButtons}>
        {missing.length > 2 && (
          <Button size="xs" variant="subtle" aria-expanded={open} onClick={() => setOpen(!open)}>
            {open ? 'Hide details' : 'Show details'}
          </Button>
        )}
        {!missing.every(({ error }) => isShareHang(error)) && (
          <ConnectNodesButton connectionId={connectionId} size="xs" onClosed={onRetry} />
        )}
        <Button size="xs" variant="default" onClick={onRetry}>
          Refresh
        </Button>
      </div>
    </div>
  )
}
