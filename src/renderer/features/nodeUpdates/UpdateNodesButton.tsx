import { IconCloudDownload } from '@tabler/icons-react'
import { ToolButton } from '../../ui/ToolButton.tsx'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'

export function UpdateNodesButton() {
  const act = useActionDialog()
  const blocked = useDisabledReason('admin')
  return (
    <ToolButton label="Update nodes…" reason={blocked} onClick={() => act({ kind: 'node.update' })}>
      <IconCloudDownload size={16} stroke={1.6} aria-hidden />
    </ToolButton>
  )
}
