import { ActionIcon, Menu } from '@mantine/core'
import { IconFolderOpen } from '@tabler/icons-react'
import { useRef, type ChangeEvent } from 'react'
import { usePathChooser } from '../../ui/form/PathInput.tsx'
import { useGlobalRoleBlock } from '../actions/useDisabledReason.ts'
import { selectionFromFiles } from '../stacks/editor/readFiles.ts'
import type { DeployForms } from './useDeployForms.ts'

export function OpenFilesMenu({ onOpen }: { readonly onOpen: DeployForms['openFiles'] }) {
  const choosePath = usePathChooser()
  const isAdmin = useGlobalRoleBlock() === null
  const filesInput = useRef<HTMLInputElement>(null)
  const folderInput = useRef<HTMLInputElement>(null)
  const open = ({ currentTarget }: ChangeEvent<HTMLInputElement>) => {
    const selection = selectionFromFiles(currentTarget.files ?? [])
    if (selection.files.length > 0) onOpen(selection)
    currentTarget.value = ''
  }
  const chooseFolder = () =>
    choosePath === null
      ? folderInput.current?.click()
      : onOpen(choosePath({ kind: 'folder', title: 'Folder with a Compose file' }))
  return (
    <>
      <input ref={filesInput} type="file" hidden multiple aria-label="Files" onChange={open} />
      {/* React's types lack this attribute, but all supported browsers implement it. */}
      <input
        ref={folderInput}
        type="file"
        hidden
        aria-label="Folder"
        onChange={open}
        {...{ webkitdirectory: '' }}
      />
      <Menu position="bottom-end">
        <Menu.Target>
          <ActionIcon aria-label="Open files or a folder" title="Open files or a folder">
            <IconFolderOpen size={16} stroke={1.6} aria-hidden />
          </ActionIcon>
        </Menu.Target>
        <Menu.Dropdown>
          <Menu.Item onClick={() => filesInput.current?.click()}>Choose files…</Menu.Item>
          <Menu.Item onClick={chooseFolder}>Choose a folder…</Menu.Item>
          {isAdmin && <Menu.Label>Or enter a path in the field above</Menu.Label>}
        </Menu.Dropdown>
      </Menu>
    </>
  )
}
