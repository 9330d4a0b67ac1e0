import { IconCloudDownload } from '@tabler/icons-react'
import { ToolButton } from '../../ui/ToolButton.tsx'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useBlocked } from '../actions/useBlocked.ts'

export function UpdateNodesButton() {
  const act = useActionDialog()
  const blocked = useBlocked('admin')
  return (
    <ToolButton label="Update nodes…" reason={blocked} onClick={() => act({ kind: 'node.update' })}>
      <IconCloudDownload size={16} stroke={1.6} aria-hidden />
    </ToolButton>
  )
}
