// Renames a changed secret or config in the stack's files. Secrets and configs are immutable, so the next deploy
// must create the new value under a new name.
import { Button } from '@mantine/core'
import { useMemo } from 'react'
import { renameSecretOrConfig } from '#shared/compose/renameSecretOrConfig.ts'
import type { NewObjectName, StackSource } from '#shared/model/swarm/stack.ts'

export interface EditableFiles {
  readonly source: StackSource
  readonly onChange: (source: StackSource) => void
}

export interface RenameInFileButtonProps {
  readonly files: EditableFiles
  readonly newName: NewObjectName
}

/** Renders nothing if the file cannot be edited safely. The user must then rename the secret or config manually. */
export function RenameInFileButton({ files: { source, onChange }, newName }: RenameInFileButtonProps) {
  const renamed = useMemo(() => renameSecretOrConfig(source, newName), [source, newName])
  if (renamed === null) return null
  return (
    <Button
      variant="default"
      size="xs"
      aria-label={`Rename in file: ${newName.name}`}
      onClick={() => onChange(renamed)}
    >
      Rename in file
    </Button>
  )
}
