// Connects to a cluster. The button has no loading state, because the connection status shows the progress.
import { Button } from '@mantine/core'
import { useClient } from '#api/ApiProvider.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'

interface ConnectButtonProps {
  readonly connectionId: string
  readonly variant?: 'default' | 'filled'
}

export function ConnectButton({ connectionId, variant = 'default' }: ConnectButtonProps) {
  const client = useClient()
  return (
    <Button
      variant={variant}
      size="xs"
      onClick={() => void client.connections.connect({ id: connectionId }).catch(notifyError)}
    >
      Connect
    </Button>
  )
}
