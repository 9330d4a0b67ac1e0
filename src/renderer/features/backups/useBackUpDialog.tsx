// Opens the backup dialog for volumes, services, a stack or all data.
import { useCallback } from 'react'
import { useConnectionId } from '#api/clusterHooks.ts'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { BackUpDialog, describeSelection, type BackupSelection } from './BackUpDialog.tsx'

export function useBackUpDialog(): (selection: BackupSelection) => void {
  const connectionId = useConnectionId()
  return useCallback(
    (selection) =>
      openDialog(
        `Back up ${describeSelection(selection)}`,
        (control) => <BackUpDialog connectionId={connectionId} selection={selection} control={control} />,
        680,
      ),
    [connectionId],
  )
}
