import { PasswordInput, Select } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import type { ActionOf } from '#shared/actions/index.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { keyFilesQuery } from '#api/queries.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'
import type { ActionDialogProps } from '../actions/useActionDialog.tsx'
import { validateAction } from '../actions/validateAction.ts'

/** The list of SSH key files is polled, so that a key appears as soon as the user creates it. */
const POLL_INTERVAL_MS = 3000
const NO_KEY_MESSAGE = 'No key was found. Create one in a terminal: ssh-keygen -t ed25519'

interface InstallKeyDialogProps extends Omit<ActionDialogProps, 'actions'> {
  readonly action: ActionOf<'cluster.installSshKey'>
}

export function InstallKeyDialog({ action, ...props }: InstallKeyDialogProps) {
  const { data: files, error } = useQuery({
    ...keyFilesQuery(useClient()),
    refetchInterval: POLL_INTERVAL_MS,
  })
  const chooseKey = (preferred: string): string =>
    files?.find((file) => file === preferred) ?? files?.[0] ?? ''
  const form = useFormState({
    initial: { keyFile: action.keyFile, passphrase: '' },
    validate: ({ keyFile, passphrase }) =>
      validateAction({ ...action, keyFile: chooseKey(keyFile), passphrase: passphrase || undefined }),
  })
  return (
    <DraftActionForm {...props} action={form.data} masked={{ passphrase: '' }} confirm="Install key">
      <Select
        label="Key"
        data={files ?? []}
        {...form.select('keyFile')}
        value={chooseKey(form.values.keyFile)}
        error={files?.length === 0 ? NO_KEY_MESSAGE : error?.message}
      />
      <PasswordInput
        label="Passphrase"
        description="Only if the key has one and is not in your SSH agent."
        autoComplete="off"
        {...form.text('passphrase')}
      />
    </DraftActionForm>
  )
}
