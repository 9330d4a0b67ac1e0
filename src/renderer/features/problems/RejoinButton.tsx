// Opens the setup wizard, which makes a server leave the swarm and join it again.
import { Button } from '@mantine/core'
import type { HealthReason } from '#shared/state/cluster.ts'
import { useConnectionId } from '#api/clusterHooks.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { useDisabledReason, useGlobalRoleBlock } from '../actions/useDisabledReason.ts'
import { useStartSetup } from '../setup/useStartSetup.ts'

export function RejoinButton({ address }: NonNullable<HealthReason['rejoin']>) {
  const connectionId = useConnectionId()
  const setup = useStartSetup()
  const blocked = useDisabledReason('admin')
  return (
    <DisabledReason reason={useGlobalRoleBlock() ?? blocked}>
      <Button
        size="xs"
        variant="default"
        loading={setup.busy}
        onClick={() => void setup.start(connectionId, address ?? '')}
      >
        Rejoin
      </Button>
    </DisabledReason>
  )
}
