// Opens the dialogs that create or rotate a secret or config.
import { NumberInput } from '@mantine/core'
import type { SwarmObject, ObjectKind } from '../../../shared/model/swarm/secretOrConfig.ts'
import { useFormState } from '../../ui/form/useFormState.ts'
import { type DialogControl, openDialog } from '../../ui/dialog/openDialog.tsx'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'
import { validateAction } from '../actions/validateAction.ts'
import { useDialogDraft } from '../drafts/useDialogDraft.tsx'
import {
  CreateSecretOrConfigDialog,
  type CreateSecretOrConfigDialogProps,
} from './CreateSecretOrConfigDialog.tsx'
import { ValueField } from './ValueField.tsx'
import { emptyValue, parseValue, type ValueForm } from './valueForm.ts'

export const openCreate = (
  connectionId: string,
  kind: ObjectKind,
  options: Pick<CreateSecretOrConfigDialogProps, 'name' | 'onCreated'> = {},
): void =>
  openDialog(`Create ${kind}`, (control) => (
    <CreateSecretOrConfigDialog connectionId={connectionId} kind={kind} control={control} {...options} />
  ))

export const openRotate = (
  connectionId: string,
  object: SwarmObject,
  versions: readonly SwarmObject[],
  to?: SwarmObject,
): void =>
  openDialog(
    `Rotate ${object.base}`,
    (control) => (
      <RotateDialog
        connectionId={connectionId}
        object={object}
        versions={versions}
        to={to}
        control={control}
      />
    ),
    560,
  )

interface RotateDialogProps {
  readonly connectionId: string
  readonly object: SwarmObject
  /** Newest first. */
  readonly versions: readonly SwarmObject[]
  /** An existing version that all services switch to. If omitted, a new version is created. */
  readonly to?: SwarmObject | undefined
  readonly control: DialogControl
}

function RotateDialog({ connectionId, object, versions, to, control }: RotateDialogProps) {
  const { kind, name } = object
  const initial: ValueForm & { readonly keep: string | number } = {
    ...emptyValue,
    keep: 1,
    ...(to !== undefined && { source: 'version', version: to.name, keep: Math.max(1, versions.length - 1) }),
  }
  const form = useFormState({
    initial,
    validate: ({ keep, ...value }) => {
      const parsed = parseValue(kind, value)
      return validateAction({
        kind: `${kind}.rotate`,
        [kind]: name,
        keep: keep === '' ? null : Number(keep),
        data: 'data' in parsed ? parsed.data : null,
      })
    },
  })
  const draft = useDialogDraft(
    kind === 'config' && to === undefined ? { connectionId, form: kind, subject: object.id } : null,
    form,
    control,
  )
  const parsed = parseValue(kind, form.values)
  return (
    <DraftActionForm
      connectionId={connectionId}
      action={form.data}
      masked={{ data: 'data' in parsed && parsed.redacted }}
      onTitle={control.setTitle}
      onClose={draft.close}
      confirm={`Rotate ${object.base}`}
      provisional={`Rotate ${object.base}`}
      showDetails={form.errors['keep'] !== undefined}
      details={
        <NumberInput
          label="Old versions to keep"
          description="The most recent versions are kept for rollbacks. Older ones are removed once no service uses them."
          {...form.field('keep')}
          error={form.errors['keep'] && 'Enter a number from 0 to 50.'}
          min={0}
          max={50}
          clampBehavior="none"
        />
      }
    >
      {draft.notice}
      <ValueField
        kind={kind}
        form={form.values}
        parsed={parsed}
        versions={versions.length > 1 ? versions : []}
        onChange={form.set}
      />
    </DraftActionForm>
  )
}
