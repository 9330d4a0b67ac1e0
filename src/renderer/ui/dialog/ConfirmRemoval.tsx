// Confirms the removal of something that Swarmdeck stores, and that no undo can bring back.
import { useMutation } from '@tanstack/react-query'
import { errorData } from '#api/keepStreamOpen.ts'
import { ConfirmForm } from './ConfirmForm.tsx'
import { openDialog } from './openDialog.tsx'

interface Removal {
  readonly intro: string
  readonly confirm: string
  readonly remove: () => Promise<unknown>
}

export function ConfirmRemoval({ remove, ...props }: Removal & { readonly onClose: () => void }) {
  const { mutate, isPending, error } = useMutation({ mutationFn: remove, onSuccess: props.onClose })
  return (
    <ConfirmForm
      {...props}
      destructive
      note="Cannot be undone."
      busy={isPending}
      error={error && errorData(error)}
      onConfirm={() => mutate()}
    />
  )
}

export const confirmRemoval = (title: string, removal: Removal): void =>
  openDialog(title, ({ close }) => <ConfirmRemoval {...removal} onClose={close} />)
