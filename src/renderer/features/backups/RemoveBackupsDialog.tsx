// A dialog for removing backups of one volume or database. It shows how each backup was created and what
// condition it is in.
import { Button, Checkbox } from '@mantine/core'
import { useState } from 'react'
import type { DataWithBackups, BackupSummary } from '#shared/storage/backupOverview.ts'
import { formatBytes, formatExact, formatPlural } from '#ui/format.ts'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { backupKey, getBackupStatus } from './backupLabels.ts'
import classes from './Backups.module.css'

const ORIGINS = { rule: 'by a rule', manual: 'manual', legacy: 'earlier version' } as const

export const openRemoveBackups = (connectionId: string, data: DataWithBackups): void =>
  openDialog(
    `Remove backups of ${data.name}`,
    ({ close }) => <RemoveBackups connectionId={connectionId} data={data} onClose={close} />,
    680,
  )

interface RemoveBackupsProps {
  readonly connectionId: string
  readonly data: DataWithBackups
  readonly onClose: () => void
}

function RemoveBackups({ connectionId, data: { name, copies }, onClose }: RemoveBackupsProps) {
  const act = useActionDialog(connectionId)
  const [selected, setSelected] = useState<readonly BackupSummary[]>([])
  const remove = (): void => {
    onClose()
    // The destinations may belong to different machines, so each gets its own action.
    act(
      [...Map.groupBy(selected, ({ destination }) => destination).values()].map((group) => ({
        kind: 'backup.remove' as const,
        copies: group.map(({ destination, path }) => ({ destination, copy: path, name })),
      })),
    )
  }
  return (
    <div className={classes.form}>
      {copies.some(({ origin }) => origin === 'legacy') && (
        <p className={classes.intro}>
          Backups made by an earlier version of Swarmdeck are never deleted automatically.
        </p>
      )}
      <div className={classes.backupList} role="group" aria-label="Backups">
        {copies.map((backup) => {
          const status = getBackupStatus(backup)
          const isSelected = selected.includes(backup)
          return (
            <label key={backupKey(backup)} className={classes.backupRow}>
              <input
                type="checkbox"
                checked={isSelected}
                onChange={() =>
                  setSelected(isSelected ? selected.filter((each) => each !== backup) : [...selected, backup])
                }
              />
              <span className={classes.timestamp}>{formatExact(backup.createdAt)}</span>
              {status !== null && <StatusLabel status={status.status}>{status.word}</StatusLabel>}
              <span>
                {[backup.origin && ORIGINS[backup.origin], formatBytes(backup.bytes), backup.destination]
                  .filter(Boolean)
                  .join(' · ')}
              </span>
            </label>
          )
        })}
      </div>
      <div className={classes.footer}>
        <span className={classes.note}>
          <Checkbox
            label="Select all"
            checked={selected.length === copies.length}
            onChange={(event) => setSelected(event.currentTarget.checked ? copies : [])}
          />
        </span>
        <Button variant="default" size="md" onClick={onClose} data-autofocus>
          Cancel
        </Button>
        <Button color="red" size="md" disabled={selected.length === 0} onClick={remove}>
          Remove {selected.length === 0 ? 'backups' : formatPlural(selected.length, 'backup')}…
        </Button>
      </div>
    </div>
  )
}
