import { ActionIcon, Button, Menu, TextInput, Tooltip } from '@mantine/core'
import { useFileDialog } from '@mantine/hooks'
import { IconArrowUp, IconDownload, IconFolderPlus, IconRefresh, IconUpload } from '@tabler/icons-react'
import { useRef } from 'react'
import { folderOf } from '#shared/model/containers/containerFile.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import type { TableFilter } from '#ui/table/DataTable.tsx'
import { useFilterShortcut } from '#ui/table/TableToolbar.tsx'
import { toUploadFiles, type UploadFile } from './fileTransfer.ts'
import classes from './Files.module.css'

interface FolderToolbarProps {
  readonly folder: string
  readonly filter: TableFilter
  readonly isRefreshing: boolean
  readonly downloadDisabledReason: string | null
  readonly changeDisabledReason: string | null
  readonly uploadDisabledReason: string | null
  readonly onOpen: (folder: string) => void
  readonly onEnterTable: () => void
  readonly onRefresh: () => void
  readonly onDownload: () => void
  readonly onNewFolder: () => void
  readonly onUpload: (files: readonly UploadFile[]) => void
}

const icon = { size: 15, stroke: 1.6, 'aria-hidden': true }

export function FolderToolbar(props: FolderToolbarProps) {
  const { folder, filter, onOpen } = props
  const filterInput = useRef<HTMLInputElement>(null)
  useFilterShortcut(filterInput)
  const onChange = (files: FileList | null) => props.onUpload(toUploadFiles(files))
  const chooseFiles = useFileDialog({ resetOnOpen: true, onChange })
  const chooseFolder = useFileDialog({ resetOnOpen: true, directory: true, onChange })
  const uploadButton = (
    <Button variant="default" leftSection={<IconUpload {...icon} />}>
      Upload
    </Button>
  )
  return (
    <div className={classes.bar}>
      <Tooltip label="Parent folder">
        <ActionIcon
          aria-label="Parent folder"
          data-repeatable
          disabled={folder === '/'}
          onClick={() => onOpen(folderOf(folder))}
        >
          <IconArrowUp {...icon} />
        </ActionIcon>
      </Tooltip>
      <PathField key={folder} folder={folder} onOpen={onOpen} />
      <Tooltip label="Refresh">
        <ActionIcon aria-label="Refresh" loading={props.isRefreshing} onClick={props.onRefresh}>
          <IconRefresh {...icon} />
        </ActionIcon>
      </Tooltip>
      <TextInput
        ref={filterInput}
        className={classes.filter}
        aria-label="Filter by name"
        placeholder="Filter by name"
        value={filter.text}
        onChange={(event) => filter.onChange(event.currentTarget.value)}
        onKeyDown={(event) => {
          if (event.key === 'Escape') filter.onChange('')
          if (event.key !== 'ArrowDown') return
          event.preventDefault()
          props.onEnterTable()
        }}
      />
      <DisabledReason reason={props.changeDisabledReason}>
        <Button variant="default" leftSection={<IconFolderPlus {...icon} />} onClick={props.onNewFolder}>
          New folder…
        </Button>
      </DisabledReason>
      <DisabledReason reason={props.downloadDisabledReason}>
        <Button variant="default" leftSection={<IconDownload {...icon} />} onClick={props.onDownload}>
          Download folder
        </Button>
      </DisabledReason>
      {props.uploadDisabledReason === null ? (
        <Menu position="bottom-end">
          <Menu.Target>{uploadButton}</Menu.Target>
          <Menu.Dropdown>
            <Menu.Item onClick={chooseFiles.open}>Files…</Menu.Item>
            <Menu.Item onClick={chooseFolder.open}>Folder…</Menu.Item>
          </Menu.Dropdown>
        </Menu>
      ) : (
        <DisabledReason reason={props.uploadDisabledReason}>{uploadButton}</DisabledReason>
      )}
    </div>
  )
}

function PathField({ folder, onOpen }: Pick<FolderToolbarProps, 'folder' | 'onOpen'>) {
  const form = useFormState({ initial: { folder } })
  return (
    <form onSubmit={form.onSubmit((values) => onOpen(values.folder))} className={classes.path}>
      <TextInput
        aria-label="Folder"
        {...form.text('folder')}
        onBlur={() => form.set({ folder })}
        spellCheck={false}
        autoComplete="off"
        classNames={{ input: classes.mono ?? '' }}
      />
    </form>
  )
}
