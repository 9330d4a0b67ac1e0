// Opens the backup dialog for volumes, services, a stack or all data.
import { useCallback } from 'react'
import { useConnectionId } from '../../api/cluster.ts'
import { openDialog } from '../../ui/openDialog.tsx'
import { BackUpDialog, wantedWords, type WantedData } from './BackUpDialog.tsx'

export function useBackUp(): (wanted: WantedData) => void {
  const connectionId = useConnectionId()
  return useCallback(
    (wanted) =>
      openDialog(`Back up ${wantedWords(wanted)}`, (control) => (
        <BackUpDialog connectionId={connectionId} wanted={wanted} control={control} />
      )),
    [connectionId],
  )
}
