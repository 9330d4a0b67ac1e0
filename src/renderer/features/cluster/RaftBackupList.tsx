// Lists Raft backups, newest first, with actions to save, verify and delete them.
import { ActionIcon, Button, Menu } from '@mantine/core'
import { IconCopy, IconDotsVertical, IconDownload, IconTrash } from '@tabler/icons-react'
import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import type { Client } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { Backup } from '#shared/model/swarm/swarm.ts'
import { useClient, useApi } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { keys } from '#api/queries.ts'
import { ConfirmForm } from '#ui/dialog/ConfirmForm.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { formatBytes, formatExact } from '#ui/format.ts'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { decodeBase64, saveFile } from '#ui/download/saveFile.ts'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import classes from './Cluster.module.css'
import { backupFileName, formatEngineVersion } from './raftBackupHelpers.ts'

const MAX_COLLAPSED_BACKUPS = 3

export function RaftBackupList({ backups }: { readonly backups: readonly Backup[] }) {
  const [showAll, setShowAll] = useState(false)
  const visibleBackups = showAll ? backups : backups.slice(0, MAX_COLLAPSED_BACKUPS)
  return (
    <div className={classes.backups}>
      <ul aria-label="Backups">
        {visibleBackups.map((backup) => (
          <BackupRow key={backup.id} backup={backup} />
        ))}
      </ul>
      {backups.length > MAX_COLLAPSED_BACKUPS && (
        <Button variant="subtle" size="xs" aria-expanded={showAll} onClick={() => setShowAll(!showAll)}>
          {showAll ? `Show the newest ${MAX_COLLAPSED_BACKUPS}` : `Show all ${backups.length}`}
        </Button>
      )}
    </div>
  )
}

interface SaveState {
  readonly stop: AbortController
  readonly progress: SaveProgress
}

function BackupRow({ backup }: { readonly backup: Backup }) {
  const client = useClient()
  const { queryClient } = useApi()
  const blocked = useDisabledReason('admin')
  const [saving, setSaving] = useState<SaveState | null>(null)
  const [isSaved, setIsSaved] = useState(false)
  const { at, node, bytes, sha256, autolock } = backup

  const save = async () => {
    const abortController = new AbortController()
    const initial = { stop: abortController, progress: { done: 0, total: bytes } }
    setSaving(initial)
    try {
      await saveBackup(client, backup, abortController.signal, (progress) =>
        setSaving({ stop: abortController, progress }),
      )
      setIsSaved(true)
    } catch (error) {
      if (!abortController.signal.aborted) notifyError(error)
    }
    setSaving(null)
  }
  const remove = () =>
    openDialog('Delete this backup?', (control) => (
      <DeleteBackup
        backup={backup}
        onClose={control.close}
        onDeleted={() => queryClient.invalidateQueries({ queryKey: keys.backups })}
      />
    ))
  const name = `backup of ${node}`
  return (
    <li className={classes.backup}>
      <div className={classes.backupInfo}>
        <span>
          <b>{node}</b> <RelativeTime at={at} suffix="ago" />
        </span>
        {saving === null ? (
          <span className={classes.faint}>
            {formatBytes(bytes)}
            {formatEngineVersion(backup)}
            {autolock && ' · requires its original unlock key'} ·{' '}
            <code title={sha256}>{sha256.slice(0, 8)}</code>
          </span>
        ) : (
          <span className={classes.saving} role="status">
            <progress
              max={saving.progress.total}
              value={saving.progress.done}
              aria-label={`Saving the ${name}`}
            />
            {formatBytes(saving.progress.done)} of {formatBytes(saving.progress.total)}
          </span>
        )}
        {isSaved && (
          <span role="status">Keep the file private: it contains every secret and the CA key.</span>
        )}
      </div>
      {saving !== null && (
        <Button size="xs" variant="default" onClick={() => saving.stop.abort()}>
          Cancel
        </Button>
      )}
      <Menu position="bottom-end">
        <Menu.Target>
          <ActionIcon size="xs" aria-label={`Actions for the ${name}`}>
            <IconDotsVertical size={15} stroke={1.6} aria-hidden />
          </ActionIcon>
        </Menu.Target>
        <Menu.Dropdown>
          <Menu.Item
            leftSection={<IconDownload size={15} stroke={1.6} />}
            disabled={saving !== null}
            onClick={() => void save()}
          >
            Save file…
          </Menu.Item>
          <Menu.Item
            leftSection={<IconCopy size={15} stroke={1.6} />}
            onClick={() => void navigator.clipboard.writeText(sha256).catch(notifyError)}
          >
            Copy the SHA-256 checksum
          </Menu.Item>
          <Menu.Item
            color="red"
            leftSection={<IconTrash size={15} stroke={1.6} />}
            disabled={blocked !== null}
            onClick={remove}
          >
            {blocked === null ? 'Delete…' : `Delete (${blocked})`}
          </Menu.Item>
        </Menu.Dropdown>
      </Menu>
    </li>
  )
}

/** Download progress, in bytes. */

interface SaveProgress {
  readonly done: number
  readonly total: number
}

/**
 * Downloads a Raft backup as a file. Throws AppError `backup.damaged` if the download is incomplete, and `cancelled`
 * if `signal` is aborted.
 */
async function saveBackup(
  client: Client,
  backup: Backup,
  signal: AbortSignal,
  onProgress: (progress: SaveProgress) => void,
): Promise<void> {
  const chunks: BlobPart[] = []
  let done = 0
  for await (const chunk of client.swarm.readBackup({ id: backup.id }, { signal })) {
    const bytes = decodeBase64(chunk)
    chunks.push(bytes)
    done += bytes.length
    onProgress({ done, total: backup.bytes })
  }
  if (signal.aborted) throw new AppError('cancelled', 'Saving the backup was canceled.')
  if (done !== backup.bytes) {
    throw new AppError(
      'backup.damaged',
      `The archive has the wrong size: ${done} bytes instead of ${backup.bytes}.`,
    )
  }
  saveFile(new Blob(chunks, { type: 'application/gzip' }), backupFileName(backup))
}

interface DeleteBackupProps {
  readonly backup: Backup
  readonly onClose: () => void
  readonly onDeleted: () => Promise<void>
}

function DeleteBackup({ backup, onClose, onDeleted }: DeleteBackupProps) {
  const client = useClient()
  const remove = useMutation({
    mutationFn: () => client.swarm.removeBackup({ id: backup.id }),
    onSuccess: () => onDeleted().then(onClose),
  })
  return (
    <ConfirmForm
      intro={`${backup.node}, ${formatExact(backup.at)}, ${formatBytes(backup.bytes)}.`}
      consequences={[
        { tone: 'bad', text: 'The backup file will be deleted.', detail: backup.path },
        ...(backup.autolock
          ? [
              {
                tone: 'warn' as const,
                text: 'Any unlock key saved with this backup will also be deleted.',
                detail: 'If you copied this backup elsewhere, you need that key to restore the copy.',
              },
            ]
          : []),
        {
          tone: 'ok',
          text: 'The swarm will not be affected.',
          detail: 'Copies saved elsewhere will not be deleted.',
        },
      ]}
      typedName={backup.node}
      confirm="Delete backup"
      note="Cannot be undone."
      destructive
      busy={remove.isPending}
      error={remove.error && errorData(remove.error)}
      onClose={onClose}
      onConfirm={() => remove.mutate()}
    />
  )
}
