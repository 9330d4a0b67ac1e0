// Which nodes could not be asked, why, and the way to mend the link to each.
import { Button } from '@mantine/core'
import { useState } from 'react'
import { Link } from 'react-router'
import type { NodeReading } from '../../../shared/model/volume.ts'
import { address } from '../../api/addresses.ts'
import { formatPlural } from '../../ui/format.ts'
import { StatusGlyph } from '../../ui/StatusGlyph.tsx'
import { ConnectNodesButton } from './connect/ConnectNodesButton.tsx'
import classes from './NodesMissing.module.css'

export interface NodesMissingProps {
  readonly connectionId: string
  readonly nodes: readonly NodeReading[]
  /** What is missing, as in `volumes`. */
  readonly what: string
  readonly onRetry: () => void
}

const isShareHang = (error: NodeReading['error']): boolean => error?.code === 'volume.mountFailed'

/** Nothing where every node answered. */
export function NodesMissing({ connectionId, nodes, what, onRetry }: NodesMissingProps) {
  const missing = nodes.filter(({ state }) => state === 'failed')
  const [open, setOpen] = useState(false)
  if (missing.length === 0) return null
  const isFolded = missing.length > 2 && !open
  return (
    <div className={classes.missing} role="status">
      <StatusGlyph status="warn" size={14} />
      <div className={classes.missingWords}>
        <b>
          {missing.length} of {formatPlural(nodes.length, 'node')} could not be asked; their {what} are not
          shown.{missing.some(({ error }) => isShareHang(error)) && ' A share is not responding.'}
        </b>
        {!isFolded && (
          <ul>
            {missing.map(({ nodeId, hostname, error }) => (
              <li key={nodeId}>
                <b>{hostname}</b>: {error?.message}{' '}
                {isShareHang(error) ? (
                  error?.hint
                ) : (
                  <Link to={address.node(connectionId, nodeId, 'machine')}>Mend the link</Link>
                )}
              </li>
            ))}
          </ul>
        )}
      </div>
      <div className={classes.missingButtons}>
        {missing.length > 2 && (
          <Button size="xs" variant="subtle" aria-expanded={open} onClick={() => setOpen(!open)}>
            {open ? 'Hide why' : 'Show why'}
          </Button>
        )}
        {!missing.every(({ error }) => isShareHang(error)) && (
          <ConnectNodesButton connectionId={connectionId} size="xs" onClosed={onRetry} />
        )}
        <Button size="xs" variant="default" onClick={onRetry}>
          Read again
        </Button>
      </div>
    </div>
  )
}
