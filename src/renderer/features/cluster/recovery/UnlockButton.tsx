import { Button } from '@mantine/core'
import { useActionDialog } from '../../actions/useActionDialog.tsx'

export function UnlockButton({ connectionId }: { readonly connectionId: string }) {
  const act = useActionDialog(connectionId)
  return (
    <Button variant="default" size="xs" onClick={() => act({ kind: 'swarm.unlock', allManagers: true })}>
      Unlock managers…
    </Button>
  )
}
