// Lists a folder, and handles its keyboard shortcuts and dropped files.
import { useDidUpdate } from '@mantine/hooks'
import type { UseQueryResult } from '@tanstack/react-query'
import { useRef, useState, type DragEvent, type KeyboardEvent } from 'react'
import type { z } from 'zod'
import {
  folderOf,
  joinPath,
  MAX_UPLOAD_FILES,
  type containerFolder,
} from '#shared/model/containers/containerFile.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { Banner } from '#ui/notice/Banner.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { LoadError } from '#ui/page/Page.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import type { FileSource } from './fileSource.ts'
import { FileTable } from './FileTable.tsx'
import { downloadPath, readDroppedFiles } from './fileTransfer.ts'
import { FolderToolbar } from './FolderToolbar.tsx'
import { UnsavedFilesNotice } from './UnsavedFilesNotice.tsx'
import { useFileChanges } from './useFileChanges.tsx'
import { useFileNavigation } from './useFileNavigation.ts'
import { useUpload } from './useUpload.tsx'
import classes from './Files.module.css'
import { ConnectNodeLink } from '../nodeConnections/ConnectNodeLink.tsx'

interface FolderViewProps {
  readonly source: FileSource
  readonly listing: UseQueryResult<z.infer<typeof containerFolder>>
}

export function FolderView({ source, listing: { data, error, isFetching, refetch } }: FolderViewProps) {
  const client = useClient()
  const { folder, filePath, openFolder, openFile } = useFileNavigation(source.scope)
  // Store the folder with the filter text, so that the filter does not apply to other folders.
  const [typed, setTyped] = useState({ folder, text: '' })
  const filter = {
    text: typed.folder === folder ? typed.text : '',
    onChange: (text: string) => setTyped({ folder, text }),
  }

  const list = useRef<HTMLDivElement>(null)
  const [hasNavigated, setNavigated] = useState(false)
  const focusRow = (name = '') => {
    const rows = [...(list.current?.querySelectorAll<HTMLElement>('tr[data-row]') ?? [])]
    const row =
      rows.find(({ dataset }) => dataset['row'] === name) ?? rows.find(({ tabIndex }) => tabIndex === 0)
    const target = row ?? rows[0] ?? list.current
    target?.focus({ preventScroll: true })
  }
  useDidUpdate(() => {
    if (filePath === null) focusRow()
  }, [folder, filePath])
  const enterFolder = (path: string) => {
    setNavigated(true)
    openFolder(path)
  }

  const unavailable =
    data === undefined
      ? 'The folder has not been loaded'
      : data.isSingleFile
        ? 'Only this file is mounted'
        : null
  const blocked = useDisabledReason() ?? unavailable
  const changeDisabledReason = blocked ?? data?.readOnlyReason ?? null
  const uploadDisabledReason = blocked ?? source.uploadDisabledReason ?? null
  const changes = useFileChanges(source, folder, focusRow)
  const upload = useUpload(source, folder)

  const handleKey = ({ key, target }: KeyboardEvent) => {
    if (!(target instanceof Element) || !list.current?.contains(target)) return
    if (key === 'Backspace' && folder !== '/') enterFolder(folderOf(folder))
    const change = key === 'F2' ? changes.rename : key === 'Delete' ? changes.remove : null
    if (change === null || changeDisabledReason !== null) return
    const name = target.closest('tr')?.dataset['row']
    const file = data?.files.find((each) => each.name === name)
    if (file !== undefined) change(file)
  }

  const [isDragOver, setDragOver] = useState(false)
  const handleDrop = (event: DragEvent) => {
    event.preventDefault()
    setDragOver(false)
    if (uploadDisabledReason !== null) return
    void readDroppedFiles(event.dataTransfer.items, MAX_UPLOAD_FILES).then(upload).catch(notifyError)
  }

  return (
    <div
      className={classes.folder}
      style={filePath === null ? undefined : { visibility: 'hidden' }}
      data-over={(isDragOver && uploadDisabledReason === null) || undefined}
      onDragOver={(event) => {
        event.preventDefault()
        setDragOver(true)
      }}
      onDragLeave={({ currentTarget, relatedTarget }) => {
        if (!(relatedTarget instanceof Node && currentTarget.contains(relatedTarget))) setDragOver(false)
      }}
      onDrop={handleDrop}
    >
      <FolderToolbar
        folder={folder}
        filter={filter}
        isRefreshing={isFetching}
        downloadDisabledReason={unavailable}
        changeDisabledReason={changeDisabledReason}
        uploadDisabledReason={uploadDisabledReason}
        onOpen={enterFolder}
        onEnterTable={focusRow}
        onRefresh={() => void refetch()}
        onDownload={() => downloadPath(client, source, folder)}
        onNewFolder={changes.createFolder}
        onUpload={upload}
      />
      <UnsavedFilesNotice source={source} onOpen={openFile} />
      {data?.missing && <Banner status="warn">{data.missing}</Banner>}
      <div className={classes.list} ref={list} tabIndex={-1} onKeyDown={handleKey}>
        {error === null ? (
          <FileTable
            key={folder}
            label={`Files of ${source.name}`}
            files={data?.files}
            filter={filter}
            autoFocus={hasNavigated}
            changeDisabledReason={changeDisabledReason}
            onOpen={({ name, opens, kind }) => {
              if (opens) enterFolder(joinPath(folder, name))
              else if (kind !== 'other') openFile(joinPath(folder, name))
            }}
            onDownload={({ name }) => downloadPath(client, source, joinPath(folder, name))}
            onRename={changes.rename}
            onDelete={changes.remove}
            empty={
              <EmptyState title="Empty folder">
                {uploadDisabledReason === null
                  ? 'Drop files or folders here to upload them.'
                  : `${folder} is empty.`}
              </EmptyState>
            }
          />
        ) : errorData(error).details?.['containerGone'] === true && source.scope.location.kind === 'task' ? (
          <EmptyState title="No files">{`${error.message} Its volumes and host folders are on the service’s Files tab.`}</EmptyState>
        ) : (
          <LoadError
            error={error}
            errorTitle={`${folder === '/' ? 'The files' : folder} in ${source.name} could not be read.`}
            onRetry={() => void refetch()}
            action={
              <ConnectNodeLink
                connectionId={source.scope.connectionId}
                node={source.node}
                error={errorData(error)}
              />
            }
          />
        )}
      </div>
    </div>
  )
}
