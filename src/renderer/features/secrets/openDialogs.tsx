// Opens the dialogs that create or rotate a secret or config, or renew a certificate.
import { Button, Checkbox, NumberInput } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import type { SwarmObject, ObjectKind } from '#shared/model/swarm/secretOrConfig.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { CertificateFields } from '#ui/form/CertificateFields.tsx'
import { useSecretMask } from '#ui/form/useSecretMask.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { type DialogControl, openDialog } from '#ui/dialog/openDialog.tsx'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'
import { validateAction } from '../actions/validateAction.ts'
import { useDialogDraft } from '../drafts/useDialogDraft.tsx'
import {
  CreateSecretOrConfigDialog,
  type CreateSecretOrConfigDialogProps,
} from './CreateSecretOrConfigDialog.tsx'
import { ValueField } from './ValueField.tsx'
import { emptyValue, hasCertificate, parseValue, type ValueForm } from './valueForm.ts'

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

interface ServedCertificate {
  readonly connectionId: string
  readonly service: string
  readonly fingerprint: string
}

export const openRenew = (served: ServedCertificate): void =>
  openDialog('Renew the certificate', (control) => <RenewDialog served={served} control={control} />, 560)

export const openRenewSecret = (connectionId: string, secret: SwarmObject): void =>
  openDialog(
    'Renew the certificate',
    (control) => (
      <RotateDialog connectionId={connectionId} object={secret} versions={[]} control={control} isRenewal />
    ),
    560,
  )

function RenewDialog({
  served,
  control,
}: {
  readonly served: ServedCertificate
  readonly control: DialogControl
}) {
  const client = useClient()
  const { data, error } = useQuery({
    queryKey: ['certificate', served],
    queryFn: ({ signal }) => client.secrets.findCertificate(served, { signal }),
    gcTime: 0,
    staleTime: Infinity,
  })
  if (data !== undefined)
    return (
      <RotateDialog
        connectionId={served.connectionId}
        object={data}
        versions={[]}
        control={control}
        isRenewal
      />
    )
  if (error !== null)
    return (
      <ErrorNotice
        error={errorData(error)}
        action={
          <Button size="xs" variant="default" onClick={control.close}>
            Close
          </Button>
        }
      />
    )
  return <LoadingRows label="Finding the certificate" rows={2} />
}

interface RotateDialogProps {
  readonly connectionId: string
  readonly object: SwarmObject
  /** Newest first. */
  readonly versions: readonly SwarmObject[]
  /** An existing version that all services switch to. If omitted, a new version is created. */
  readonly to?: SwarmObject | undefined
  readonly control: DialogControl
  /** Set if the object is known to hold a certificate. */
  readonly isRenewal?: boolean
}

function RotateDialog({ connectionId, object, versions, to, control, isRenewal = false }: RotateDialogProps) {
  const { kind, name } = object
  // Not a form value, because those are saved in drafts.
  const [key, setKey] = useState('')
  const initial: ValueForm & { readonly keep: string | number; readonly changePassword: boolean } = {
    ...emptyValue,
    changePassword: true,
    keep: 1,
    ...(to !== undefined && { source: 'version', version: to.name, keep: Math.max(1, versions.length - 1) }),
  }
  const form = useFormState({
    initial,
    validate: ({ keep, changePassword, ...value }) => {
      const parsed = parseValue(kind, value)
      return validateAction({
        kind: `${kind}.rotate`,
        [kind]: name,
        keep: keep === '' ? null : Number(keep),
        data: 'data' in parsed ? parsed.data : null,
        ...(kind === 'secret' && { changePassword }),
        ...((isRenewal || (key !== '' && hasCertificate(value))) && { key }),
      })
    },
  })
  const draft = useDialogDraft(
    kind === 'config' && to === undefined && !isRenewal
      ? { connectionId, form: kind, subject: object.id }
      : null,
    form,
    control,
  )
  const parsed = parseValue(kind, form.values)
  const { source, text, file } = form.values
  const hasKeyField = isRenewal || hasCertificate(form.values)
  const valueFields = source === 'text' || source === 'file' ? ['data', 'certificate'] : []
  const label = isRenewal ? 'Renew' : `Rotate ${object.base}`
  const mask = useSecretMask(key + (source === 'file' ? (file?.base64 ?? '') : text))
  return (
    <DraftActionForm
      connectionId={connectionId}
      action={form.data}
      masked={{ data: 'data' in parsed && parsed.redacted, key: mask }}
      errorFields={isRenewal ? ['certificate', 'key'] : [...valueFields, ...(hasKeyField ? ['key'] : [])]}
      onTitle={control.setTitle}
      onClose={draft.close}
      confirm={label}
      provisional={isRenewal ? `Renew the certificate in ${object.base}` : label}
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
      {({ preview, refusal }) => (
        <>
          {draft.notice}
          {!isRenewal && (
            <ValueField
              kind={kind}
              form={form.values}
              parsed={
                refusal && valueFields.includes(refusal.field ?? '')
                  ? { error: `${refusal.message} ${refusal.hint}`, isEmpty: false }
                  : parsed
              }
              versions={versions.length > 1 ? versions : []}
              onChange={form.set}
            />
          )}
          {preview?.passwordOf !== undefined && (
            <Checkbox
              label={`Also change the password in ${preview.passwordOf}`}
              {...form.checkbox('changePassword')}
            />
          )}
          {hasKeyField && (
            <CertificateFields
              values={{ certificate: text, key }}
              onChange={(changes) =>
                changes.certificate === undefined
                  ? setKey(changes.key ?? '')
                  : form.set({ text: changes.certificate })
              }
              refusal={refusal}
              keyDescription="Only if the certificate has a new key."
              isKeyOnly={!isRenewal}
            />
          )}
        </>
      )}
    </DraftActionForm>
  )
}
