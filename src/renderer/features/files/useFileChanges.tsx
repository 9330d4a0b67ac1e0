// Opens the dialogs that create, rename and delete the entries of a folder.
import { joinPath, type ContainerFile } from '#shared/model/containers/containerFile.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { FileChangeForm, type FileChange } from './FileChangeForm.tsx'
import type { FileSource } from './fileSource.ts'
import { useUnsavedFiles } from './useUnsavedFiles.ts'

/** @param focusRow called after a change, because the row that opened the dialog may no longer exist */
export function useFileChanges(source: FileSource, folder: string, focusRow: (name: string) => void) {
  const { scope } = source
  const client = useClient()
  const unsaved = useUnsavedFiles(source)
  const focusAfterRender = (name: string) => void setTimeout(() => focusRow(name))
  const open = (title: string, change: FileChange) =>
    openDialog(title, (control) => (
      <FileChangeForm {...change} scope={scope} control={control} onDone={focusAfterRender} />
    ))
  return {
    createFolder: () =>
      open('New folder', {
        // Any new name gets the same warning.
        path: joinPath(folder, 'new folder'),
        initialName: '',
        confirm: 'Create folder',
        apply: (name) => client.files.createFolder({ ...scope, folder, name }),
      }),
    rename: (file: ContainerFile) => {
      const path = joinPath(folder, file.name)
      open(`Rename ${file.name}`, {
        path,
        initialName: file.name,
        confirm: 'Rename',
        apply: async (name) => {
          await client.files.rename({ ...scope, path, name })
          unsaved.move(path, joinPath(folder, name))
        },
      })
    },
    remove: ({ name, kind }: ContainerFile) => {
      const path = joinPath(folder, name)
      open(`Delete ${name}?`, {
        path,
        intro:
          kind === 'link'
            ? `The link ${path} will be deleted from ${source.name}. Its target will be kept.`
            : `${path}${kind === 'folder' ? ' and everything in it' : ''} will be permanently deleted from ${source.name}.`,
        // A name can contain line breaks, which the user cannot type.
        typedName: kind === 'folder' ? name.replaceAll(/\s+/g, ' ').trim() : null,
        confirm: `Delete ${kind === 'other' ? 'file' : kind}`,
        destructive: true,
        apply: () => client.files.remove({ ...scope, path }),
      })
    },
  }
}
