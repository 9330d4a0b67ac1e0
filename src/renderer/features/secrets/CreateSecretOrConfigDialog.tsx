import { Switch, TextInput } from '@mantine/core'
import type { ObjectKind } from '#shared/model/swarm/secretOrConfig.ts'
import { monoText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { KeyValueEditor, type KeyValue } from '#ui/form/KeyValueEditor.tsx'
import type { DialogControl } from '#ui/dialog/openDialog.tsx'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'
import { validateAction } from '../actions/validateAction.ts'
import { useDialogDraft } from '../drafts/useDialogDraft.tsx'
import { labelErrors, labelsOf } from '../labels/labelPairs.ts'
import { ValueField } from './ValueField.tsx'
import { emptyValue, parseValue } from './valueForm.ts'

export interface CreateSecretOrConfigDialogProps {
  readonly connectionId: string
  readonly kind: ObjectKind
  readonly control: DialogControl
  /** Prefills the name, for example when a stack needs a secret or config that does not exist yet. */
  readonly name?: string | undefined
  readonly onCreated?: (() => void) | undefined
}

export function CreateSecretOrConfigDialog(props: CreateSecretOrConfigDialogProps) {
  const { connectionId, kind, control, onCreated } = props
  const noLabels: readonly KeyValue[] = []
  const form = useFormState({
    initial: { ...emptyValue, name: props.name ?? '', pairs: noLabels, template: false },
    validate: ({ name, pairs, template, ...value }) => {
      const parsed = parseValue(kind, value)
      const content = 'data' in parsed && {
        data: parsed.data,
        ...(parsed.driver !== undefined && { driver: parsed.driver }),
      }
      return validateAction({ kind: `${kind}.create`, name, labels: labelsOf(pairs), template, ...content })
    },
  })
  const draft = useDialogDraft(
    kind === 'config' ? { connectionId, form: kind, subject: props.name ?? '' } : null,
    form,
    control,
  )
  const { name, pairs } = form.values
  const parsed = parseValue(kind, form.values)
  return (
    <DraftActionForm
      connectionId={connectionId}
      action={form.data}
      masked={{ data: 'data' in parsed && parsed.redacted }}
      onClose={draft.close}
      onAccepted={() => {
        draft.close()
        onCreated?.()
      }}
      confirm={`Create ${kind}`}
      showDetails={Object.keys(labelErrors(pairs)).length > 0}
      details={
        <>
          <KeyValueEditor
            noun="label"
            pairs={pairs}
            onChange={(pairs) => form.set({ pairs })}
            errors={labelErrors(pairs)}
          />
          <Switch
            label="Expand Go templates for each task"
            description='For example, {{ .Node.Hostname }} or {{ env "NAME" }}.'
            {...form.checkbox('template')}
          />
        </>
      }
      isReady={'data' in parsed && Object.keys(labelErrors(pairs)).length === 0}
    >
      {({ refusal }) => (
        <>
          {draft.notice}
          <TextInput
            label="Name"
            {...form.text('name')}
            error={
              name === ''
                ? undefined
                : (form.errors['name'] ?? (refusal?.code === 'object.name' ? refusal.message : undefined))
            }
            {...monoText}
            data-autofocus
          />
          <ValueField
            kind={kind}
            form={form.values}
            parsed={parsed}
            allowDriver={kind === 'secret'}
            onChange={form.set}
          />
        </>
      )}
    </DraftActionForm>
  )
}
