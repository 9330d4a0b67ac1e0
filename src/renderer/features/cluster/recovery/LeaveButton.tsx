// A button for leaving the swarm, which works even if the cluster state cannot be loaded.
import { Button } from '@mantine/core'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { useActionDialog } from '../../actions/useActionDialog.tsx'
import { useBlockedWithoutSwarm } from '../../actions/useDisabledReason.ts'

/** @param force Must be true for a manager, even a locked one, or Docker refuses to leave the swarm. */
export function LeaveButton({ force }: { readonly force: boolean }) {
  const act = useActionDialog()
  const blocked = useBlockedWithoutSwarm()
  return (
    <DisabledReason reason={blocked}>
      <Button variant="default" onClick={() => act({ kind: 'swarm.leave', force })}>
        Leave swarm…
      </Button>
    </DisabledReason>
  )
}
