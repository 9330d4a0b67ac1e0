// A dialog that blocks access to the swarm ports from outside the swarm. The user can allow extra addresses.
import { TextInput } from '@mantine/core'
import type { ActionInput } from '#shared/actions/index.ts'
import { monoText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import type { ActionDialogProps } from '../../actions/useActionDialog.tsx'
import { DraftActionForm } from '../../actions/DraftActionForm.tsx'
import { validateAction } from '../../actions/validateAction.ts'

interface RestrictPortsDialogProps extends Omit<ActionDialogProps, 'actions'> {
  readonly action: Extract<ActionInput, { kind: 'cluster.restrictPorts' }>
}

const split = (text: string): string[] => text.split(/[\s,]+/).filter((each) => each !== '')

export function RestrictPortsDialog({ action, ...props }: RestrictPortsDialogProps) {
  const form = useFormState({
    initial: { allow: action.allow?.join(', ') ?? '', revoke: action.revoke?.join(', ') ?? '' },
    validate: ({ allow, revoke }) =>
      validateAction({ ...action, allow: split(allow), revoke: split(revoke) }),
  })
  return (
    <DraftActionForm
      {...props}
      action={form.data}
      confirm="Restrict ports"
      showDetails={form.initial.revoke !== '' || form.errors['revoke'] !== undefined}
      details={<TextInput label="Addresses to remove" {...form.text('revoke')} {...monoText} />}
    >
      <TextInput
        label="Addresses to allow"
        description="Optional. IP addresses or subnets in addition to the nodes."
        {...form.text('allow')}
        {...monoText}
        data-autofocus
      />
    </DraftActionForm>
  )
}
