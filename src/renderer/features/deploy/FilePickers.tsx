// Opens a folder or files with the system's file picker.
import { ActionIcon, FileButton, Menu } from '@mantine/core'
import { IconFolderOpen, IconUpload } from '@tabler/icons-react'
import { useRef, type ChangeEvent } from 'react'
import { usePathChooser } from '#ui/form/PathInput.tsx'
import { selectionFromFiles } from '../stacks/editor/readFiles.ts'
import { CardButton } from './Card.tsx'
import type { DeployForms } from './useDeployForms.ts'

interface PickerProps {
  readonly onOpen: DeployForms['openFiles']
}

/** @param props `onPath` is null if the user may not read the host's folders */
export function FolderCard({ onOpen, onPath }: PickerProps & { readonly onPath: (() => void) | null }) {
  const choosePath = usePathChooser()
  const input = useRef<HTMLInputElement>(null)
  const upload = ({ currentTarget }: ChangeEvent<HTMLInputElement>) => {
    const selection = selectionFromFiles(currentTarget.files ?? [])
    if (selection.files.length > 0) onOpen(selection)
    currentTarget.value = ''
  }
  const description = choosePath ? 'A Compose project or source code' : 'Upload a Compose project'
  const card = { icon: <IconFolderOpen />, name: 'Folder', description }
  return (
    <>
      {/* React's types lack this attribute, but all supported browsers implement it. */}
      <input
        ref={input}
        type="file"
        hidden
        aria-label="Folder"
        onChange={upload}
        {...{ webkitdirectory: '' }}
      />
      {choosePath || onPath === null ? (
        <CardButton
          {...card}
          onClick={() =>
            choosePath
              ? onOpen(choosePath({ kind: 'folder', title: 'Folder to deploy' }))
              : input.current?.click()
          }
        />
      ) : (
        <Menu position="bottom-start" returnFocus={false}>
          <Menu.Target>
            <CardButton {...card} description="Upload it, or enter its path" />
          </Menu.Target>
          <Menu.Dropdown>
            <Menu.Item onClick={() => input.current?.click()}>Upload from this computer…</Menu.Item>
            <Menu.Item onClick={onPath}>Enter a path on the host</Menu.Item>
          </Menu.Dropdown>
        </Menu>
      )}
    </>
  )
}

export const ChooseFilesButton = ({ onOpen }: PickerProps) => (
  <FileButton
    multiple
    inputProps={{ 'aria-label': 'Files', onClick: ({ currentTarget }) => (currentTarget.value = '') }}
    onChange={(files) => files.length > 0 && onOpen(selectionFromFiles(files))}
  >
    {(props) => (
      <ActionIcon aria-label="Choose files" title="Choose files" {...props}>
        <IconUpload size={16} stroke={1.6} aria-hidden />
      </ActionIcon>
    )}
  </FileButton>
)
