import { Button, type ButtonProps } from '@mantine/core'
import { useState, type ReactNode } from 'react'
import { formatPlural } from '#ui/format.ts'
import { ConnectNodesDialog } from './ConnectNodesDialog.tsx'
import { useUnconnectedNodes } from './useNodeConnections.ts'
import { useGlobalRoleBlock } from '../actions/useDisabledReason.ts'

export interface ConnectNodesButtonProps extends Pick<ButtonProps, 'size'> {
  readonly connectionId: string
  readonly children?: ReactNode
  /**
   * Hides the button but not its dialog. Set this instead of unmounting the component, so that the dialog
   * stays open after the last node connects.
   */
  readonly hidden?: boolean
  /** Called when the dialog closes, so that the caller can load data from the newly connected nodes. */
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

export function ConnectMissingNodesButton({
  connectionId,
  size,
}: Pick<ConnectNodesButtonProps, 'connectionId' | 'size'>) {
  const count = useUnconnectedNodes().length
  return (
    <ConnectNodesButton connectionId={connectionId} size={size} hidden={count === 0}>
      Connect {formatPlural(count, 'node')}…
    </ConnectNodesButton>
  )
}
