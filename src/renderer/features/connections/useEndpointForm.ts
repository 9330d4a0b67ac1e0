import type { ConnectionDraft } from '#shared/model/connection.ts'
import { useFormState, type FormState } from '#ui/form/useFormState.ts'
import { fieldOf, expandForm, type ConnectionForm, type validateConnectionForm } from './connectionForm.ts'
import { hostKeyOf } from './sshErrorDetails.ts'

export const ENDPOINT_KINDS: { value: ConnectionForm['kind']; label: string }[] = [
  { value: 'ssh', label: 'SSH' },
  { value: 'local', label: 'Local socket' },
  { value: 'tls', label: 'TCP with TLS' },
]

/** The state of a form with `EndpointFields`. */
export function useEndpointForm(
  initial: ConnectionForm,
  read: (values: ConnectionForm) => ReturnType<typeof validateConnectionForm>,
) {
  const form: FormState<ConnectionForm, ConnectionDraft> = useFormState({
    initial,
    validate: (values) => {
      const result = read(values)
      return 'errors' in result ? result : { data: result.draft }
    },
    showErrors: 'onSubmit',
    normalize: expandForm,
    toFieldErrors: ({ code, field, message }, { kind }) =>
      code === 'input.invalid' && field !== undefined ? { [fieldOf(kind, field.split('.'))]: message } : null,
  })
  const { kind, target, jump } = form.values
  return {
    ...form,
    endpointProps: { form: form.values, onChange: form.set, errors: form.errors },
    hasSecret: kind === 'ssh' && [target, ...jump].some(({ auth }) => auth === 'key' || auth === 'password'),
    unknownHostKey: form.failure?.code === 'ssh.hostKeyUnknown' ? hostKeyOf(form.failure) : null,
  }
}
