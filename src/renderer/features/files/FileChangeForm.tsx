// Confirms a change to a file or folder, with a warning if a running database uses the path.
import { TextInput } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { z } from 'zod'
import { fileName } from '#shared/model/containers/containerFile.ts'
import { useApi } from '#api/ApiProvider.tsx'
import { ConfirmForm, type ConfirmFormProps } from '#ui/dialog/ConfirmForm.tsx'
import type { DialogControl } from '#ui/dialog/openDialog.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { mapErrorToFields, validate } from '#ui/form/validation.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import { useDialogBlock } from '../actions/useDisabledReason.ts'
import { foldersKey, warningQuery, type FileScope } from './fileSource.ts'

export interface FileChange extends Pick<
  ConfirmFormProps,
  'intro' | 'confirm' | 'destructive' | 'typedName'
> {
  readonly path: string
  /** If set, the form asks for a name. */
  readonly initialName?: string
  readonly apply: (name: string) => Promise<void>
}

interface FileChangeFormProps extends FileChange {
  readonly scope: FileScope
  readonly control: DialogControl
  readonly onDone: (name: string) => void
}

const nameSchema = z.object({ name: fileName })

export function FileChangeForm({
  scope,
  path,
  initialName,
  apply,
  control,
  onDone,
  ...texts
}: FileChangeFormProps) {
  const { client, queryClient } = useApi()
  const { data: warning = null, isPending } = useQuery(warningQuery(client, scope, path))
  const blocked = useDialogBlock(scope.connectionId, [])
  const hasField = initialName !== undefined
  const form = useFormState({
    initial: { name: initialName ?? '' },
    validate: ({ name }) => (hasField ? validate(nameSchema, { name: name.trim() }) : { data: { name } }),
    quietIfEmpty: ['name'],
    toFieldErrors: mapErrorToFields('name'),
  })
  const refresh = () => queryClient.invalidateQueries({ queryKey: foldersKey(scope) })
  const submit = () =>
    form.submit(async ({ name }, closed) => {
      try {
        await apply(name)
      } catch (error) {
        // A failed deletion may have removed some files.
        void refresh()
        if (closed.aborted) notifyError(error)
        throw error
      }
      await refresh()
      if (closed.aborted) return
      control.close()
      onDone(name)
    })
  return (
    <ConfirmForm
      {...texts}
      {...(warning !== null && {
        confirm: `${texts.confirm} anyway`,
        consequences: [{ tone: 'warn', text: warning, detail: '' }],
        destructive: true,
      })}
      hasField={hasField}
      fields={
        hasField && (
          <TextInput
            label="Name"
            {...form.text('name')}
            onFocus={({ currentTarget }) => selectStem(currentTarget)}
            autoComplete="off"
            spellCheck={false}
            data-autofocus
          />
        )
      }
      pending={isPending}
      waiting={isPending || !form.isValid || form.data?.name === initialName}
      busy={form.isPending}
      blocked={blocked}
      error={form.failure}
      onConfirm={submit}
      onClose={control.close}
    />
  )
}

/** Selects a file name without its extension. */
function selectStem(input: HTMLInputElement): void {
  const dot = input.value.lastIndexOf('.')
  input.setSelectionRange(0, dot > 0 ? dot : input.value.length)
}
