import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import { CertificateFields } from '#ui/form/CertificateFields.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { useSecretMask } from '#ui/form/useSecretMask.ts'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'

export const openAddCertificate = (connectionId: string): void =>
  openDialog(
    'Add a certificate',
    (control) => <AddCertificateDialog connectionId={connectionId} control={control} />,
    560,
  )

function AddCertificateDialog({
  connectionId,
  control,
}: {
  readonly connectionId: string
  readonly control: DialogControl
}) {
  const { values, set } = useFormState({ initial: { certificate: '', key: '' } })
  const mask = useSecretMask(values.certificate + values.key)
  return (
    <DraftActionForm
      connectionId={connectionId}
      action={{ kind: 'app.addCertificate', ...values }}
      masked={{ certificate: mask, key: '' }}
      isReady={values.certificate.trim() !== ''}
      errorFields={['certificate', 'key']}
      onClose={control.close}
      confirm="Add certificate"
    >
      {({ refusal }) => <CertificateFields values={values} onChange={set} refusal={refusal} />}
    </DraftActionForm>
  )
}
