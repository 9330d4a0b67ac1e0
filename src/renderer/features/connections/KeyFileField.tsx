// A path field that suggests the user's existing private keys.
import { useQuery } from '@tanstack/react-query'
import { useClient } from '#api/ApiProvider.tsx'
import { keyFilesQuery } from '#api/queries.ts'
import { PathInput, type PathInputProps } from '#ui/form/PathInput.tsx'

type KeyFileFieldProps = Pick<PathInputProps, 'value' | 'onChange' | 'error'> & {
  readonly autoFocus?: boolean
}

export function KeyFileField({ autoFocus = false, ...props }: KeyFileFieldProps) {
  const files = useQuery(keyFilesQuery(useClient()))
  return (
    <PathInput
      kind="file"
      label="Private key file"
      placeholder="~/.ssh/id_ed25519"
      suggestions={files.data ?? []}
      data-autofocus={autoFocus || undefined}
      {...props}
    />
  )
}
