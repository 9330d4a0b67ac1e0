import { useCallbackRef } from '@mantine/hooks'
import { IconDownload, IconFile, IconFolder, IconLink, IconPencil, IconTrash } from '@tabler/icons-react'
import { useMemo, type ReactNode } from 'react'
import type { ContainerFile } from '#shared/model/containers/containerFile.ts'
import { byName } from '#shared/text/naturalSort.ts'
import { formatBytes } from '#ui/format.ts'
import { ActionMenuItems } from '#ui/page/ObjectActions.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import type { Column } from '#ui/table/column.ts'
import { DataTable, type TableFilter } from '#ui/table/DataTable.tsx'
import { RowButton } from '#ui/table/RowButton.tsx'
import typography from '#ui/typography.module.css'
import { formatPermissions } from './formatFileMetadata.ts'
import classes from './Files.module.css'

type FileHandler = (file: ContainerFile) => void

interface FileTableProps {
  readonly label: string
  /** Undefined while loading. */
  readonly files: readonly ContainerFile[] | undefined
  readonly filter: TableFilter
  readonly autoFocus: boolean
  readonly empty: ReactNode
  readonly changeDisabledReason: string | null
  readonly onOpen: FileHandler
  readonly onDownload: FileHandler
  readonly onRename: FileHandler
  readonly onDelete: FileHandler
}

interface FileRow extends ContainerFile {
  /** The position by name, with folders first. Comparing 100,000 names on each keystroke would be too slow. */
  readonly rank: number
}

const nameOf = ({ name }: FileRow): string => name

const toRows = (files: readonly ContainerFile[]): FileRow[] =>
  files
    .toSorted((a, b) => byName(a.name, b.name))
    .map((file, index) => ({ rank: file.opens ? index : files.length + index, ...file }))

export function FileTable({
  files,
  changeDisabledReason: disabledReason,
  onDownload,
  onRename,
  onDelete,
  ...table
}: FileTableProps) {
  const rows = useMemo(() => toRows(files ?? []), [files])
  // New columns would make the table filter and sort all rows again.
  const open = useCallbackRef(table.onOpen)
  const download = useCallbackRef(onDownload)
  const columns = useMemo(() => createColumns(open, download), [open, download])
  const renderMenu = (file: FileRow) => (
    <ActionMenuItems
      actions={[
        { label: 'Rename…', icon: IconPencil, disabledReason, run: () => onRename(file) },
        {
          label: 'Delete…',
          icon: IconTrash,
          disabledReason,
          isDestructive: true,
          run: () => onDelete(file),
        },
      ]}
    />
  )
  return (
    <DataTable
      {...table}
      rows={rows}
      columns={columns}
      rowId={nameOf}
      rowName={nameOf}
      loading={files === undefined ? 'Loading files' : null}
      menu={renderMenu}
    />
  )
}

const createColumns = (open: FileHandler, download: FileHandler): readonly Column<FileRow>[] => [
  {
    id: 'name',
    label: 'Name',
    width: 240,
    characters: (file) => file.name.length + (file.target?.length ?? 0) + 6,
    sortBy: ({ rank }) => rank,
    cell: (file) => {
      const Icon = file.kind === 'link' ? IconLink : file.opens ? IconFolder : IconFile
      return (
        <span className={classes.file}>
          <Icon size={15} stroke={1.6} aria-hidden />
          {file.kind === 'other' ? (
            file.name
          ) : (
            <button type="button" className={classes.open} onClick={() => open(file)}>
              {file.name}
            </button>
          )}
          {file.target !== null && <span className={typography.small}>→ {file.target}</span>}
        </span>
      )
    },
  },
  {
    id: 'size',
    label: 'Size',
    width: 90,
    align: 'right',
    sortBy: ({ kind, bytes }) => (kind === 'file' ? bytes : null),
    cell: ({ kind, bytes }) => (kind === 'file' ? formatBytes(bytes) : ''),
  },
  {
    id: 'modified',
    label: 'Modified',
    width: 90,
    sortBy: ({ modifiedAt }) => -Date.parse(modifiedAt),
    cell: ({ modifiedAt }) => <RelativeTime at={modifiedAt} />,
  },
  {
    id: 'rights',
    label: 'Permissions',
    width: 100,
    priority: 1,
    cell: (file) => <span className={classes.mono}>{formatPermissions(file)}</span>,
  },
  {
    id: 'owner',
    label: 'Owner',
    width: 130,
    priority: 2,
    sortBy: ({ owner }) => owner,
    cell: ({ owner }) => owner,
  },
  {
    id: 'download',
    label: 'Download',
    width: 76,
    align: 'right',
    cell: (file) =>
      file.kind === 'other' ? null : (
        <RowButton label={`Download ${file.name}`} icon={IconDownload} onClick={() => download(file)} />
      ),
  },
]
