// Configures the always-on host. The connection is tested before it is saved.
import { Modal } from '@mantine/core'
import { useQueryClient } from '@tanstack/react-query'
import type { AlwaysOnHost } from '#shared/state/alwaysOn.ts'
import type { ConnectionDraft } from '#shared/model/connection.ts'
import { parseTarget } from '#shared/text/sshAddress.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { keys } from '#api/queries.ts'
import { DialogForm } from '#ui/form/DialogForm.tsx'
import type { SubmitHandler } from '#ui/form/useFormState.ts'
import { emptyForm, toConnectionForm, validateConnectionForm } from '../connections/connectionForm.ts'
import { EndpointFields } from '../connections/EndpointFields.tsx'
import { VerifyHostKeyDialog } from '../connections/VerifyHostKeyDialog.tsx'
import { useSecretStorageNote } from '../connections/secretStorageNote.ts'
import { useEndpointForm } from '../connections/useEndpointForm.ts'

interface AttachHostDialogProps {
  readonly current: AlwaysOnHost | null
  /** The address that a swarm names. */
  readonly suggested: string | undefined
  readonly onClose: () => void
}

function prefillForm(address = '') {
  const form = emptyForm()
  const parsed = parseTarget(address)
  if (typeof parsed === 'string') return form
  return { ...form, target: { ...form.target, host: parsed.host, port: String(parsed.port ?? 22) } }
}

export function AttachHostDialog({ current, suggested, onClose }: AttachHostDialogProps) {
  const client = useClient()
  const cache = useQueryClient()
  const secretStorageNote = useSecretStorageNote()
  const edited = suggested === undefined ? current : null
  const form = useEndpointForm(
    edited === null ? prefillForm(suggested) : toConnectionForm({ ...edited, readOnly: false }),
    (values) => validateConnectionForm({ ...values, name: 'host' }, edited?.endpoint),
  )
  const save: SubmitHandler<ConnectionDraft> = async ({ endpoint }, signal) => {
    cache.setQueryData(keys.alwaysOn, await client.alwaysOn.attach({ endpoint }, { signal }))
    void cache.invalidateQueries({ queryKey: keys.app })
    onClose()
  }
  const hostKey = form.unknownHostKey
  if (hostKey !== null)
    return (
      <VerifyHostKeyDialog
        name={hostKey.host}
        hostKey={hostKey}
        onClose={() => form.setFailure(null)}
        onTrusted={() => form.submit(save)}
      />
    )
  return (
    <Modal
      opened
      onClose={onClose}
      title={
        current !== edited ? `Use another host instead of ${current?.name}` : 'Choose the always-on host'
      }
      size={560}
      withCloseButton={false}
    >
      <DialogForm
        form={form}
        onSubmit={save}
        onCancel={onClose}
        submitLabel="Connect"
        intro="Enter a server that runs Swarmdeck as a service. Log in as root or as a user with sudo, so that Swarmdeck can read the service’s access token."
        errorTitle="The host was not saved."
        note={secretStorageNote}
      >
        <EndpointFields {...form.endpointProps} hasEngine={false} autoFocus />
      </DialogForm>
    </Modal>
  )
}
