import { Checkbox } from '@mantine/core'
import type { DataWithBackups } from '#shared/storage/backupOverview.ts'
import { findContainerFolders, type BackupScope } from './hostFolders.ts'

interface ContainerFoldersFieldProps {
  readonly scope: BackupScope
  readonly data: readonly DataWithBackups[]
  readonly onChange: (values: { readonly containerFolders: true | undefined }) => void
}

/** Shown only for a backup of all data, if standalone containers have folders. */
export function ContainerFoldersField({ scope, data, onChange }: ContainerFoldersFieldProps) {
  if (findContainerFolders({ ...scope, exclude: [] }, data).length === 0) return null
  return (
    <Checkbox
      label="Include the folders of standalone containers"
      checked={scope.containerFolders === true}
      onChange={({ currentTarget }) => onChange({ containerFolders: currentTarget.checked || undefined })}
    />
  )
}
