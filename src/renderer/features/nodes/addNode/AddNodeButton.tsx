import { Button } from '@mantine/core'
import { IconPlus } from '@tabler/icons-react'
import { DisabledReason } from '../../../ui/DisabledReason.tsx'
import { useDisabledReason } from '../../actions/useDisabledReason.ts'

interface AddNodeButtonProps {
  readonly onClick: () => void
}

export function AddNodeButton({ onClick }: AddNodeButtonProps) {
  return (
    <DisabledReason reason={useDisabledReason('admin')}>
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
