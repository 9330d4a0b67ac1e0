// Secrets and configs are immutable. This button renames a changed one in the files, so that the next deploy
// creates it under the new name.
import { Button } from '@mantine/core'
import { useMemo } from 'react'
import { withNewName } from '../../../../shared/compose/newNameInFile.ts'
import type { NewObjectName, StackSource } from '../../../../shared/model/stack.ts'

export interface FilesAtHand {
  readonly source: StackSource
  readonly onChange: (source: StackSource) => void
}

export interface NewNameButtonProps {
  readonly files: FilesAtHand
  readonly newName: NewObjectName
}

/** Renders nothing if the file cannot be edited safely. The accompanying hint explains the manual fix. */
export function NewNameButton({ files: { source, onChange }, newName }: NewNameButtonProps) {
  const renamed = useMemo(() => withNewName(source, newName), [source, newName])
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
