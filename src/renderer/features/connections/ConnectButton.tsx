// Connects to a cluster. The button has no loading state, because the connection status shows the progress.
import { Button } from '@mantine/core'
import { useClient } from '../../api/ApiProvider.tsx'
import { notifyError } from '../../ui/notice/notifyError.ts'

export function ConnectButton({ connectionId }: { readonly connectionId: string }) {
  const client = useClient()
  return (
    <Button
      size="xs"
      onClick={() => void client.connections.connect({ id: connectionId }).catch(notifyError)}
    >
      Connect
    </Button>
  )
}
