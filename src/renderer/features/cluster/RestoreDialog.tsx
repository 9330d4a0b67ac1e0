// Lets the user choose a Raft backup, then previews and confirms restoring the swarm from it.
import { Button, Radio } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import type { Backup } from '#shared/model/swarm/swarm.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { appInfoQuery, backupsQuery } from '#api/queries.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { formatBytes, formatExact } from '#ui/format.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import type { DialogControl } from '#ui/dialog/openDialog.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { backupFolder, formatEngineVersion } from './raftBackupHelpers.ts'
import { RecoveryActionForm } from './RecoveryActionForm.tsx'
import classes from './Cluster.module.css'

export interface RestoreDialogProps {
  readonly connectionId: string
  readonly control: DialogControl
}

/** Lists the backups of all swarms, because a backup can be restored on a node outside its original swarm. */
export function RestoreDialog({ connectionId, control }: RestoreDialogProps) {
  const client = useClient()
  const backups = useQuery(backupsQuery(client, null))
  const [chosen, setChosen] = useState<Backup | null>(null)
  if (chosen !== null) {
    return (
      <ConfirmRestore
        connectionId={connectionId}
        backup={chosen}
        control={control}
        onBack={() => setChosen(null)}
      />
    )
  }
  if (backups.data !== undefined) {
    return (
      <BackupPicker
        backups={backups.data}
        isRefreshing={backups.isFetching}
        onRefresh={() => void backups.refetch()}
        onChoose={setChosen}
        onClose={control.close}
      />
    )
  }
  return (
    <div className={classes.form}>
      {backups.error === null ? (
        <LoadingRows label="Loading backups" rows={3} />
      ) : (
        <ErrorNotice
          error={errorData(backups.error)}
          title="The backups could not be read."
          onRetry={() => void backups.refetch()}
        />
      )}
      <div className={classes.foot}>
        <span className={classes.note} />
        <Button variant="default" size="md" onClick={control.close} data-autofocus>
          Cancel
        </Button>
      </div>
    </div>
  )
}

interface BackupPickerProps {
  readonly backups: readonly Backup[]
  readonly isRefreshing: boolean
  readonly onRefresh: () => void
  readonly onChoose: (backup: Backup) => void
  readonly onClose: () => void
}

function BackupPicker({ backups, isRefreshing, onRefresh, onChoose, onClose }: BackupPickerProps) {
  const [id, setId] = useState<string | null>(null)
  const backup = backups.find((each) => each.id === id) ?? backups[0]
  return (
    <div className={classes.form}>
      {backups.length === 0 ? (
        <p className={classes.description}>No backups found.</p>
      ) : (
        <Radio.Group label="Backup to restore" value={backup?.id ?? ''} onChange={setId}>
          <div className={classes.choices}>
            {backups.map((each) => (
              <Radio
                key={each.id}
                value={each.id}
                label={
                  <>
                    {each.connectionName}, {each.node}, <RelativeTime at={each.at} suffix="ago" />
                  </>
                }
                description={`${formatExact(each.at)} · ${formatBytes(each.bytes)}${formatEngineVersion(each)}${each.autolock ? ' · requires its original unlock key' : ''}`}
              />
            ))}
          </div>
        </Radio.Group>
      )}
      <ImportHint isRefreshing={isRefreshing} onRefresh={onRefresh} />
      <div className={classes.foot}>
        <span className={classes.note}>You can review the changes in the next step.</span>
        {/* Without autoFocus, the dialog would lose focus when the loading view unmounts. */}
        <Button variant="default" size="md" onClick={onClose} autoFocus>
          Cancel
        </Button>
        <Button
          size="md"
          disabled={backup === undefined}
          onClick={() => backup !== undefined && onChoose(backup)}
        >
          Preview restore
        </Button>
      </div>
    </div>
  )
}

/** Explains how to import a backup file that was created on another computer. */
function ImportHint({ isRefreshing, onRefresh }: Pick<BackupPickerProps, 'isRefreshing' | 'onRefresh'>) {
  const { data } = useQuery(appInfoQuery(useClient()))
  return (
    <div className={classes.note}>
      To restore from a file, copy the .tar.gz into{' '}
      {data === undefined ? (
        'the backups folder inside the data folder'
      ) : (
        <code>{backupFolder(data.dataDir)}</code>
      )}{' '}
      on the computer that runs Swarmdeck.{' '}
      <Button variant="subtle" size="xs" loading={isRefreshing} onClick={onRefresh}>
        Refresh
      </Button>
    </div>
  )
}

interface ConfirmRestoreProps extends RestoreDialogProps {
  readonly backup: Backup
  readonly onBack: () => void
}

function ConfirmRestore({ connectionId, backup, control, onBack }: ConfirmRestoreProps) {
  const base = useMemo(() => ({ kind: 'swarm.restore', backup: backup.id }), [backup.id])
  return (
    <RecoveryActionForm
      connectionId={connectionId}
      base={base}
      control={control}
      confirm="Restore backup"
      defaultAddress={backup.nodeAddress}
      keyNote={
        backup.autolock
          ? 'Autolock was on when this backup was made. Enter the unlock key that was valid then, or leave this field empty to use the key saved in Swarmdeck.'
          : null
      }
    >
      <div>
        <Button variant="subtle" size="xs" onClick={onBack}>
          Choose another backup
        </Button>
      </div>
    </RecoveryActionForm>
  )
}
