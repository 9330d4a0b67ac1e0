// Opens the dialogs that create or rotate a secret or config.
import { NumberInput } from '@mantine/core'
import type { SwarmObject, ObjectKind } from '../../../shared/model/swarmObject.ts'
import { useFormState } from '../../ui/form/useFormState.ts'
import { type DialogControl, openDialog } from '../../ui/openDialog.tsx'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'
import { validateAction } from '../actions/validateAction.ts'
import { CreateObjectDialog, type CreateObjectDialogProps } from './CreateObjectDialog.tsx'
import { ValueField } from './ValueField.tsx'
import { emptyValue, readValue, type ValueForm } from './valueForm.ts'

export const openCreate = (
  connectionId: string,
  kind: ObjectKind,
  wanted: Pick<CreateObjectDialogProps, 'name' | 'onCreated'> = {},
): void =>
  openDialog(`Create ${kind}`, (control) => (
    <CreateObjectDialog connectionId={connectionId} kind={kind} control={control} {...wanted} />
  ))

/** @param versions all of it, newest first. @param to the one to move every service to, instead of making another */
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

// Rotates a secret or config: the new value, how many old versions stay, and who moves, before anything is done.

interface RotateDialogProps {
  readonly connectionId: string
  readonly object: SwarmObject
  /** All of it, newest first. */
  readonly versions: readonly SwarmObject[]
  /** The one that is there and that every service is to use; a new one is made where left out. */
  readonly to?: SwarmObject | undefined
  readonly control: DialogControl
}

function RotateDialog({ connectionId, object, versions, to, control }: RotateDialogProps) {
  const { kind, name } = object
  const initial: ValueForm & { readonly keep: string | number } = {
    ...emptyValue,
    keep: 1,
    // By default, switching to an existing version removes no other version.
    ...(to !== undefined && { source: 'version', version: to.name, keep: Math.max(1, versions.length - 1) }),
  }
  const form = useFormState({
    initial,
    validate: ({ keep, ...value }) => {
      const given = readValue(kind, value)
      return validateAction({
        kind: `${kind}.rotate`,
        [kind]: name,
        keep: keep === '' ? null : Number(keep),
        data: 'data' in given ? given.data : null,
      })
    },
  })
  const given = readValue(kind, form.values)
  return (
    <DraftActionForm
      connectionId={connectionId}
      action={form.data}
      masked={{ data: 'data' in given && given.keptAs }}
      onTitle={control.setTitle}
      onClose={control.close}
      confirm={`Rotate ${object.base}`}
      provisional={`Rotate ${object.base}`}
    >
      <ValueField
        kind={kind}
        form={form.values}
        read={given}
        versions={versions.length > 1 ? versions : []}
        onChange={form.set}
      />
      <NumberInput
        label="Old versions to keep"
        description="The newest of them, to go back to. What is older is removed once no service uses it."
        {...form.field('keep')}
        error={form.errors['keep'] && 'Between 0 and 50.'}
        min={0}
        max={50}
        clampBehavior="none"
      />
    </DraftActionForm>
  )
}
