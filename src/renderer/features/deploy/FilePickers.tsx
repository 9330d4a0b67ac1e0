// Opens a folder or files with the system's file picker.
import { ActionIcon, FileButton } from '@mantine/core'
import { IconFolderOpen, IconUpload } from '@tabler/icons-react'
import { useRef, type ChangeEvent } from 'react'
import { usePathChooser } from '../../ui/form/PathInput.tsx'
import { selectionFromFiles } from '../stacks/editor/readFiles.ts'
import { CardButton } from './Card.tsx'
import type { DeployForms } from './useDeployForms.ts'

interface PickerProps {
  readonly onOpen: DeployForms['openFiles']
}

export function FolderCard({ onOpen }: PickerProps) {
  const choosePath = usePathChooser()
  const input = useRef<HTMLInputElement>(null)
  const upload = ({ currentTarget }: ChangeEvent<HTMLInputElement>) => {
    const selection = selectionFromFiles(currentTarget.files ?? [])
    if (selection.files.length > 0) onOpen(selection)
    currentTarget.value = ''
  }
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
      <CardButton
        icon={<IconFolderOpen />}
        name="Folder"
        description={choosePath ? 'A Compose project or source code' : 'Upload a Compose project'}
        onClick={() =>
          choosePath
            ? onOpen(choosePath({ kind: 'folder', title: 'Folder to deploy' }))
            : input.current?.click()
        }
      />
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
