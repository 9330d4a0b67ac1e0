// A file browser for a task's container, with downloads and uploads.
import { ActionIcon, Button, Menu, TextInput, Tooltip } from '@mantine/core'
import { useFileDialog } from '@mantine/hooks'
import { IconArrowUp, IconDownload, IconFile, IconFolder, IconLink, IconUpload } from '@tabler/icons-react'
import { useQuery } from '@tanstack/react-query'
import { useMemo, useState, type DragEvent } from 'react'
import { useSearchParams } from 'react-router'
import { AppError, type AppErrorData } from '../../../shared/errors.ts'
import {
  folderOf,
  joinPath,
  MAX_UPLOAD_FILES,
  baseNameOf,
  normalizePath,
  firstSegmentOf,
  type ContainerFile,
} from '../../../shared/model/containers/containerFile.ts'
import type { Task } from '../../../shared/model/swarm/task.ts'
import { useApi, useClient } from '../../api/ApiProvider.tsx'
import { errorData } from '../../api/keepStreamOpen.ts'
import { keys } from '../../api/queries.ts'
import { ConfirmForm } from '../../ui/dialog/ConfirmForm.tsx'
import { DisabledReason } from '../../ui/DisabledReason.tsx'
import { downloadFile } from '../../ui/download/downloadFile.ts'
import { EmptyState } from '../../ui/page/EmptyState.tsx'
import { useFormState } from '../../ui/form/useFormState.ts'
import { formatBytes, formatCount, formatList, formatPlural } from '../../ui/format.ts'
import { openDialog } from '../../ui/dialog/openDialog.tsx'
import { LoadError } from '../../ui/page/Page.tsx'
import { RelativeTime } from '../../ui/RelativeTime.tsx'
import { showTransferProgress } from '../../ui/download/showTransferProgress.tsx'
import type { Column } from '../../ui/table/column.ts'
import { DataTable } from '../../ui/table/DataTable.tsx'
import { RowButton } from '../../ui/table/RowButton.tsx'
import typography from '../../ui/typography.module.css'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { notifyError } from '../../ui/notice/notifyError.ts'
import { FileView } from './FileView.tsx'
import { fileSortKey, formatPermissions } from './formatFileMetadata.ts'
import { toUploadFiles, readDroppedFiles, sendFiles, type UploadFile } from './fileTransfer.ts'
import classes from './Tasks.module.css'

export interface FilesPaneProps {
  readonly connectionId: string
  readonly task: Task
}

const nameOf = ({ name }: ContainerFile): string => name
const NO_FILES: readonly ContainerFile[] = []

export function FilesPane({ connectionId, task }: FilesPaneProps) {
  const client = useClient()
  const [search, setSearch] = useSearchParams()
  const path = normalizePath(search.get('path') ?? '/')
  const open = (to: string) => setSearch({ path: normalizePath(to) })
  // Store the folder path with the filter text, so that the filter does not apply to other folders.
  const [filters, setFilters] = useState({ path, text: '' })
  const filter = filters.path === path ? filters.text : ''
  const { data, error, refetch } = useQuery({
    queryKey: folderKey(connectionId, task.id, path),
    queryFn: ({ signal }) =>
      client.files.list({ connectionId, location: { kind: 'task', task: task.id }, path }, { signal }),
    staleTime: 0,
    retry: false,
  })
  const text = filter.trim().toLowerCase()
  const files = useMemo(
    () => (data?.files ?? NO_FILES).filter(({ name }) => name.toLowerCase().includes(text)),
    [data, text],
  )
  const download = useDownload(connectionId, task)
  const upload = useUpload(connectionId, task, path)
  const onChange = (fileList: FileList | null) => void upload(toUploadFiles(fileList))
  const chooseFiles = useFileDialog({ resetOnOpen: true, onChange })
  const chooseFolder = useFileDialog({ resetOnOpen: true, directory: true, onChange })
  const blocked = useDisabledReason() ?? (task.phase === 'running' ? null : 'This task is not running')
  const [isDragOver, setDragOver] = useState(false)
  const actions = useMemo(
    (): FileActions => ({
      open: (file) => {
        const filePath = joinPath(path, file.name)
        if (file.opens) setSearch({ path: filePath })
        else if (file.kind !== 'other')
          openDialog(
            file.name,
            (control) => (
              <FileView
                connectionId={connectionId}
                taskId={task.id}
                path={filePath}
                bytes={file.kind === 'link' ? null : file.bytes}
                onDownload={() => download(filePath)}
                onClose={control.close}
              />
            ),
            860,
          )
      },
      download: (file) => download(joinPath(path, file.name)),
    }),
    [path, setSearch, connectionId, task.id, download],
  )
  const columns = useMemo(() => createColumns(actions), [actions])
  const handleDrop = (event: DragEvent) => {
    event.preventDefault()
    setDragOver(false)
    if (blocked !== null) return
    void readDroppedFiles(event.dataTransfer.items, MAX_UPLOAD_FILES).then(upload).catch(notifyError)
  }
  const uploadButton = (
    <Button variant="default" leftSection={<IconUpload size={15} stroke={1.6} aria-hidden />}>
      Upload
    </Button>
  )
  return (
    <div
      className={classes.files}
      data-over={(isDragOver && blocked === null) || undefined}
      onDragOver={(event) => {
        event.preventDefault()
        setDragOver(true)
      }}
      onDragLeave={(event) => {
        const to = event.relatedTarget
        if (!(to instanceof Node && event.currentTarget.contains(to))) setDragOver(false)
      }}
      onDrop={handleDrop}
    >
      <div className={classes.bar}>
        <Tooltip label="Parent folder">
          <ActionIcon aria-label="Parent folder" disabled={path === '/'} onClick={() => open(folderOf(path))}>
            <IconArrowUp size={16} stroke={1.6} aria-hidden />
          </ActionIcon>
        </Tooltip>
        <PathField key={path} path={path} onOpen={open} />
        <TextInput
          className={classes.filter}
          aria-label="Filter by name"
          placeholder="Filter by name"
          value={filter}
          onChange={(event) => setFilters({ path, text: event.currentTarget.value })}
        />
        <Button
          variant="default"
          leftSection={<IconDownload size={15} stroke={1.6} aria-hidden />}
          disabled={data === undefined}
          onClick={() => download(path)}
        >
          Download folder
        </Button>
        {blocked === null ? (
          <Menu position="bottom-end">
            <Menu.Target>{uploadButton}</Menu.Target>
            <Menu.Dropdown>
              <Menu.Item onClick={chooseFiles.open}>Files…</Menu.Item>
              <Menu.Item onClick={chooseFolder.open}>Folder…</Menu.Item>
            </Menu.Dropdown>
          </Menu>
        ) : (
          <DisabledReason reason={blocked}>{uploadButton}</DisabledReason>
        )}
      </div>
      {data?.missing && <p className={classes.partial}>{data.missing}</p>}
      {error !== null ? (
        <FilesError error={errorData(error)} path={path} task={task} onRetry={() => void refetch()} />
      ) : (
        <DataTable
          key={path}
          label={`Files of ${task.name}`}
          rows={files}
          columns={columns}
          rowId={nameOf}
          rowName={nameOf}

          onOpen={actions.open}
          loading={data === undefined ? `Loading ${path}` : null}
          empty={
            text === '' ? (
              <EmptyState title="Empty folder">
                {blocked === null ? 'Drop files or folders here to upload them.' : `${path} is empty.`}
              </EmptyState>
            ) : (
              <EmptyState title="No match">{`Nothing in ${path} has “${filter.trim()}” in its name.`}</EmptyState>
            )
          }
        />
      )}
    </div>
  )
}

const folderKey = (connectionId: string, taskId: string, path: string) =>
  [...keys.connection(connectionId), 'files', taskId, path] as const

function PathField({ path, onOpen }: { readonly path: string; readonly onOpen: (path: string) => void }) {
  const form = useFormState({ initial: { path } })
  return (
    <form onSubmit={form.onSubmit((values) => onOpen(values.path))} className={classes.path}>
      <TextInput
        aria-label="Folder"
        {...form.text('path')}
        onBlur={() => form.set({ path })}
        spellCheck={false}
        autoComplete="off"
        classNames={{ input: classes.mono ?? '' }}
      />
    </form>
  )
}

interface FilesErrorProps {
  readonly error: AppErrorData
  readonly path: string
  readonly task: Task
  readonly onRetry: () => void
}

function FilesError({ error, path, task, onRetry }: FilesErrorProps) {
  if (error.details?.['containerGone'] === true)
    return (
      <EmptyState title="No files">{`${error.message} The files were removed with the container.`}</EmptyState>
    )
  return (
    <LoadError error={error} errorTitle={`${path} in ${task.name} could not be read.`} onRetry={onRetry} />
  )
}

function useDownload(connectionId: string, { id, name }: Task): (path: string) => void {
  const client = useClient()
  return useMemo(
    () => (path) =>
      downloadFile(baseNameOf(path) || name, (signal) =>
        client.files.download({ connectionId, location: { kind: 'task', task: id }, path }, { signal }),
      ),
    [client, connectionId, id, name],
  )
}

/** Returns a function that uploads files to `folder`. The user must confirm before existing files are replaced. */
function useUpload(
  connectionId: string,
  task: Task,
  folder: string,
): (files: readonly UploadFile[]) => Promise<void> {
  const { client, queryClient } = useApi()
  const send = async (files: readonly UploadFile[], replace: boolean): Promise<void> => {
    const topLevelNames = [...new Set(files.map(({ name }) => firstSegmentOf(name)))]
    const [first] = topLevelNames
    if (first === undefined) return
    if (files.length > MAX_UPLOAD_FILES)
      throw new AppError(
        'input.invalid',
        `A single upload is limited to ${formatCount(MAX_UPLOAD_FILES)} files.`,
        {
          hint: 'Upload the files as an archive, then extract it in a terminal.',
        },
      )
    const title = `Uploading ${topLevelNames.length === 1 ? first : formatPlural(files.length, 'file')}`
    const request = { connectionId, task: task.id, folder, replace }
    const existing = await showTransferProgress(title, (signal, onProgress) =>
      sendFiles(client, request, files, signal, onProgress),
    )
    void queryClient.invalidateQueries({ queryKey: folderKey(connectionId, task.id, folder) })
    if (existing === null || existing.length === 0) return
    const names = existing.length > 4 ? `${existing.length} items` : formatList(existing)
    const isFolder = files.some(({ name }) => name.includes('/') && existing.includes(firstSegmentOf(name)))
    openDialog(`Replace ${isFolder ? 'files in ' : ''}${names}?`, (control) => (
      <ConfirmForm
        intro={`${existing.length === 1 ? 'This item already exists' : 'These items already exist'} in ${folder} in ${task.name}. ${
          isFolder
            ? 'Files with the same names will be replaced. Other files will be kept.'
            : 'Ownership and permissions will be preserved.'
        }`}
        confirm={existing.length === 1 && !isFolder ? 'Replace file' : 'Replace files'}
        destructive
        onClose={control.close}
        onConfirm={() => {
          control.close()
          void send(files, true)
        }}
      />
    ))
  }
  return (files) => send(files, false).catch(notifyError)
}

interface FileActions {
  readonly open: (file: ContainerFile) => void
  readonly download: (file: ContainerFile) => void
}

const createColumns = ({ open, download }: FileActions): readonly Column<ContainerFile>[] => [
  {
    id: 'name',
    label: 'Name',
    width: 240,
    characters: (file) => file.name.length + (file.target?.length ?? 0) + 6,
    sortBy: fileSortKey,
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
