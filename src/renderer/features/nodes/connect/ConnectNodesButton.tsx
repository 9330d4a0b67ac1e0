import { Button, type ButtonProps } from '@mantine/core'
import { useState, type ReactNode } from 'react'
import { useClusterSelect } from '../../../api/cluster.ts'
import { useMetrics } from '../../../api/metrics.ts'
import { formatPlural } from '../../../ui/format.ts'
import { ConnectNodesDialog } from './ConnectNodesDialog.tsx'
import { useGlobalRoleBlock } from '../../actions/useBlocked.ts'

export interface ConnectNodesButtonProps extends Pick<ButtonProps, 'size'> {
  readonly connectionId: string
  readonly children?: ReactNode
  /** Hides only the button, so that the dialog stays open after the last node connects. */
  readonly hidden?: boolean
  /** Lets the caller reload data that may now be available. */
  readonly onClosed?: () => void
}

export function ConnectNodesButton({
  connectionId,
  children = 'Connect nodes…',
  hidden = false,
  size = 'sm',
  onClosed,
}: ConnectNodesButtonProps) {
  const [open, setOpen] = useState(false)
  const isAdmin = useGlobalRoleBlock() === null
  const close = () => {
    setOpen(false)
    onClosed?.()
  }
  return (
    <>
      {!hidden && isAdmin && (
        <Button size={size} variant="default" onClick={() => setOpen(true)}>
          {children}
        </Button>
      )}
      {open && <ConnectNodesDialog connectionId={connectionId} onClose={close} />}
    </>
  )
}

/** A button shown if any ready node has no metrics, usually because its host key or credentials are missing. */
export function ConnectMissingNodesButton({
  connectionId,
  size,
}: Pick<ConnectNodesButtonProps, 'connectionId' | 'size'>) {
  const { missing } = useMetrics()
  const nodes = useClusterSelect((state) => state.nodes)
  const count = nodes.filter(({ id, state }) => state === 'ready' && missing.has(id)).length
  return (
    <ConnectNodesButton connectionId={connectionId} size={size} hidden={count === 0}>
      Connect {formatPlural(count, 'node')}…
    </ConnectNodesButton>
  )
}
