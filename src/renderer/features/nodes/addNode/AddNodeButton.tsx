import { Button } from '@mantine/core'
import { IconPlus } from '@tabler/icons-react'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { useDisabledReason } from '../../actions/useDisabledReason.ts'
import { useHasServers } from '#api/clusterHooks.ts'

interface AddNodeButtonProps {
  readonly onClick: () => void
}

export function AddNodeButton({ onClick }: AddNodeButtonProps) {
  const blocked = useDisabledReason('admin')
  if (!useHasServers()) return null
  return (
    <DisabledReason reason={blocked}>
      <Button
        variant="default"
        leftSection={<IconPlus size={14} stroke={1.6} aria-hidden />}
        onClick={onClick}
      >
        Add a node…
      </Button>
    </DisabledReason>
  )
}
