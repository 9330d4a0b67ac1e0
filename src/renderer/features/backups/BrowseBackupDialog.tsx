// Lists the files in an incremental backup, one folder at a time, and downloads single files.
import { Button, Select } from '@mantine/core'
import { IconDownload, IconFile, IconFolder, IconLink } from '@tabler/icons-react'
import { useQuery } from '@tanstack/react-query'
import { Fragment, useCallback, useMemo, useState, type KeyboardEvent } from 'react'
import { folderOf, joinPath, MAX_TRANSFER_BYTES } from '#shared/model/containers/containerFile.ts'
import { isUsable } from '#shared/storage/backup.ts'
import { MAX_LISTED_FILES, type BackupFile } from '#shared/storage/backupFiles.ts'
import type { BackupSummary, DataWithBackups } from '#shared/storage/backupOverview.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { downloadFile } from '#ui/download/downloadFile.ts'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { formatBytes, formatCount, formatExact } from '#ui/format.ts'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { LoadError } from '#ui/page/Page.tsx'
import type { Column } from '#ui/table/column.ts'
import { DataTable } from '#ui/table/DataTable.tsx'
import { RowButton } from '#ui/table/RowButton.tsx'
import { backupKey, getBackupStatus } from './backupLabels.ts'
import dialog from './Backups.module.css'
import classes from './BrowseBackupDialog.module.css'

export const findBrowsableBackups = ({ kind, copies }: DataWithBackups): BackupSummary[] =>
  copies.filter(({ incremental }) => kind === 'volume' && incremental === true)

export const openBrowseBackup = (connectionId: string, data: DataWithBackups): void =>
  openDialog(
    `Browse ${data.name}`,
    ({ close }) => (
      <BrowseBackupDialog connectionId={connectionId} backups={findBrowsableBackups(data)} onClose={close} />
    ),
    760,
  )

interface BrowseBackupProps {
  readonly connectionId: string
  /** Newest first. */
  readonly backups: readonly BackupSummary[]
  readonly onClose: () => void
}

/** Rows are identified by position, because names that are not valid UTF-8 can look the same. */
interface Row extends BackupFile {
  readonly id: string
}

const CACHE_TIME_MS = 60_000
const idOf = ({ id }: Row): string => id
const nameOf = ({ name }: Row): string => toLabel(name)
/** Escapes control characters, such as a line break. */
const toLabel = (name: string): string =>
  name.replaceAll(/\p{Cc}/gu, (character) => JSON.stringify(character).slice(1, -1))

export function BrowseBackupDialog({ connectionId, backups, onClose }: BrowseBackupProps) {
  const client = useClient()
  const [backup, setBackup] = useState(backups.find(isUsable) ?? backups[0])
  const [path, setPath] = useState('/')
  const [hasNavigated, setNavigated] = useState(false)
  const [list, setList] = useState<HTMLElement | null>(null)
  const source = useMemo(
    () => ({ connectionId, destination: backup?.destination ?? '', copy: backup?.path ?? '' }),
    [connectionId, backup],
  )
  const { data, error, refetch, isFetching } = useQuery({
    queryKey: ['backupFiles', source, path],
    queryFn: ({ signal }) => client.backups.files({ ...source, path }, { signal }),
    staleTime: Infinity,
    gcTime: CACHE_TIME_MS,
    retry: false,
  })
  const rows = useMemo(() => data?.files.map((file, index) => ({ ...file, id: String(index) })) ?? [], [data])
  const openFolder = useCallback(
    (next: string) => {
      // The focused row is about to disappear, and the next folder may have no rows.
      list?.focus()
      setNavigated(true)
      setPath(next)
    },
    [list],
  )
  const open = useCallback(
    (row: Row) => {
      const target = joinPath(path, row.name)
      if (row.kind === 'folder') openFolder(target)
      else if (whyNotDownloadable(row) === null)
        downloadFile(nameOf(row), (signal) =>
          client.backups.download({ ...source, path: target }, { signal }),
        )
    },
    [client, source, path, openFolder],
  )
  const columns = useMemo(() => createColumns(open), [open])
  const onKeyDown = ({ key }: KeyboardEvent) => {
    if (key === 'Backspace' && path !== '/') openFolder(folderOf(path))
  }
  return (
    <div className={dialog.form}>
      <Select
        label="Backup"
        data={backups.map((each) => ({ value: backupKey(each), label: describeBackup(each) }))}
        value={backup === undefined ? null : backupKey(backup)}
        onChange={(key) => {
          setBackup(backups.find((each) => backupKey(each) === key) ?? backup)
          setNavigated(false)
        }}
        data-autofocus
      />
      <Breadcrumbs path={path} onOpen={openFolder} />
      <div className={classes.list} ref={setList} tabIndex={-1} onKeyDown={onKeyDown}>
        {error !== null && !isFetching ? (
          <LoadError
            error={error}
            errorTitle="The folder could not be read."
            onRetry={() => void refetch()}
          />
        ) : (
          <DataTable
            key={JSON.stringify([source, path])}
            label="Files in the backup"
            rows={rows}
            columns={columns}
            rowId={idOf}
            rowName={nameOf}
            onOpen={open}
            autoFocus={hasNavigated}
            loading={data === undefined ? 'Loading files' : null}
            empty={<EmptyState title="Empty folder">The backup has no files here.</EmptyState>}
          />
        )}
      </div>
      <div className={dialog.footer}>
        <span className={dialog.note} role="status">
          {data?.truncated === true &&
            `Only the first ${formatCount(MAX_LISTED_FILES)} items are shown. Restore into a new volume to see all of them.`}
        </span>
        <Button variant="default" size="md" onClick={onClose}>
          Close
        </Button>
      </div>
    </div>
  )
}

const describeBackup = (backup: BackupSummary): string =>
  [
    formatExact(backup.createdAt),
    formatBytes(backup.bytes),
    backup.destination,
    getBackupStatus(backup)?.word,
  ]
    .filter(Boolean)
    .join(' · ')

function Breadcrumbs({ path, onOpen }: { readonly path: string; readonly onOpen: (path: string) => void }) {
  const names = path.split('/').filter(Boolean)
  return (
    <nav className={classes.breadcrumbs} aria-label="Folder path">
      {['All files', ...names].map((name, depth) => {
        const target = `/${names.slice(0, depth).join('/')}`
        return (
          <Fragment key={target}>
            {depth > 0 && <span aria-hidden>/</span>}
            {target === path ? (
              <bdi aria-current="location">{toLabel(name)}</bdi>
            ) : (
              <button type="button" onClick={() => onOpen(target)}>
                {toLabel(name)}
              </button>
            )}
          </Fragment>
        )
      })}
    </nav>
  )
}

function whyNotDownloadable({ kind, bytes }: Row): string | null {
  if (kind !== 'file') return 'Links and special files cannot be downloaded'
  return bytes > MAX_TRANSFER_BYTES
    ? `Larger than ${formatBytes(MAX_TRANSFER_BYTES)}. Restore into a new volume instead`
    : null
}

const ICONS = { folder: IconFolder, link: IconLink, file: IconFile, other: IconFile } as const
const KIND_LABELS = { folder: 'Folder', link: 'Link', other: 'Special file' } as const

const createColumns = (open: (row: Row) => void): readonly Column<Row>[] => [
  {
    id: 'name',
    label: 'Name',
    width: 200,
    grow: true,
    sortBy: ({ kind, name }) => `${kind === 'folder' ? 'a' : 'b'}${name}`,
    cell: (row) => {
      const Icon = ICONS[row.kind]
      return (
        <span className={classes.name} title={nameOf(row)}>
          <Icon size={15} stroke={1.6} aria-hidden />
          <bdi>{nameOf(row)}</bdi>
        </span>
      )
    },
  },
  {
    id: 'size',
    label: 'Size',
    width: 100,
    align: 'right',
    highestFirst: true,
    sortBy: ({ kind, bytes }) => (kind === 'file' ? bytes : null),
    cell: ({ kind, bytes }) =>
      kind === 'file' ? formatBytes(bytes) : <span className={classes.kind}>{KIND_LABELS[kind]}</span>,
  },
  {
    id: 'modified',
    label: 'Modified',
    width: 180,
    highestFirst: true,
    sortBy: ({ modifiedAt }) => modifiedAt,
    cell: ({ modifiedAt }) => formatExact(modifiedAt),
  },
  {
    id: 'download',
    label: 'Download',
    hideLabel: true,
    width: 44,
    align: 'right',
    cell: (row) =>
      row.kind !== 'folder' && (
        <RowButton
          label={`Download ${nameOf(row)}`}
          icon={IconDownload}
          disabledReason={whyNotDownloadable(row)}
          onClick={() => open(row)}
        />
      ),
  },
]
