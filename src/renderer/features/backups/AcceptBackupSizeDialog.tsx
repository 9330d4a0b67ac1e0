// Asks the user to confirm that an empty or unusually small backup is expected. Until the user confirms, the
// last full-size backup is protected from automatic deletion.
import { useMutation } from '@tanstack/react-query'
import type { Consequence } from '#shared/state/operation.ts'
import type { DataWithBackups } from '#shared/storage/backupOverview.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { ConfirmForm } from '#ui/dialog/ConfirmForm.tsx'
import { formatBytes, formatExact } from '#ui/format.ts'
import { openDialog } from '#ui/dialog/openDialog.tsx'

export const openAcceptSize = (connectionId: string, data: DataWithBackups, onAccepted: () => void): void =>
  openDialog(`Is the backup size of ${data.name} OK?`, ({ close }) => (
    <AcceptSize connectionId={connectionId} data={data} onAccepted={onAccepted} onClose={close} />
  ))

interface AcceptSizeProps {
  readonly connectionId: string
  readonly data: DataWithBackups
  readonly onAccepted: () => void
  readonly onClose: () => void
}

function AcceptSize({ connectionId, data: { dataId, copies }, onAccepted, onClose }: AcceptSizeProps) {
  const client = useClient()
  const accept = useMutation({
    mutationFn: () => client.backups.acceptSize({ connectionId, dataId }),
    onSuccess: () => {
      onAccepted()
      onClose()
    },
  })
  const retentionWarnings = copies
    .filter((copy) => copy.protected === true && copy.origin !== 'legacy')
    .map(({ createdAt, bytes, destination }): Consequence => ({
      tone: 'warn',
      text: `The full-size backup from ${formatExact(createdAt)} (${formatBytes(bytes)}) will no longer be protected from automatic deletion.`,
      detail: `It may be deleted from ${destination} after the next backup.`,
    }))
  return (
    <ConfirmForm
      intro="Continue only if the data is meant to be empty or smaller. If data was lost, restore a backup first."
      consequences={[
        ...retentionWarnings,
        {
          tone: 'ok',
          text: 'The alert will be resolved, and the newest backup will become the baseline for future size checks.',
          detail: '',
        },
      ]}
      confirm="Size is OK"
      destructive={retentionWarnings.length > 0}
      busy={accept.isPending}
      error={accept.error === null ? null : errorData(accept.error)}
      onConfirm={() => accept.mutate()}
      onClose={onClose}
    />
  )
}
