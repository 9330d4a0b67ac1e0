// A dialog that gives one server its own SSH settings, or resets it to the settings that all servers share.
import { Button, Modal } from '@mantine/core'
import type { ConnectionDraft } from '#shared/model/connection.ts'
import { machineEndpoint, type SetupMachine } from '#shared/model/setup/setup.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { DialogForm } from '#ui/form/DialogForm.tsx'
import { EndpointFields } from '../../connections/EndpointFields.tsx'
import { toConnectionForm, validateConnectionForm } from '../../connections/connectionForm.ts'
import { useSecretStorageNote } from '../../connections/secretStorageNote.ts'
import { useEndpointForm } from '../../connections/useEndpointForm.ts'
import { machineHost, machineKey } from '../machineNames.ts'
import { useSetup } from '../setupContext.ts'
import { withCustomLogin, withSharedLogin } from './addMachines.ts'

export interface LoginDialogProps {
  readonly machine: SetupMachine
  readonly onClose: () => void
}

export function SshSettingsDialog({ machine, onClose }: LoginDialogProps) {
  const { setup, names, change, waitForSave } = useSetup()
  const storageNote = useSecretStorageNote()
  const { machines, shared } = setup.choices
  const endpoint = machineEndpoint(machine, shared)
  const form = useEndpointForm(
    toConnectionForm({
      name: machineHost(machine),
      readOnly: false,
      endpoint,
      savedSecrets: setup.savedSecrets?.[machine.id],
    }),
    (values) => validateConnectionForm(values, endpoint),
  )
  const name = names.get(machine.id) ?? machineHost(machine)
  const save = async ({ endpoint: customEndpoint }: ConnectionDraft) => {
    if (customEndpoint.kind !== 'ssh') return
    const key = machineKey({ id: machine.id, way: { kind: 'own', endpoint: customEndpoint } }, shared)
    if (machines.some((each) => each.id !== machine.id && machineKey(each, shared) === key)) {
      form.setErrors({ 'target.host': 'That server is already in the list.' })
      return
    }
    // Any passwords are sent as part of this update. The API stores them but never returns them.
    change(({ choices }) => withCustomLogin(choices, machine.id, customEndpoint))
    // If saving fails, show the error for the form as a whole. The error's field path refers to the setup, so it
    // does not match any input in this form.
    await waitForSave().then(onClose, (error: unknown) => form.setFailure(errorData(error)))
  }
  const switchToSharedLogin = () => {
    change(({ choices }) => withSharedLogin(choices, machine.id))
    onClose()
  }
  return (
    <Modal opened onClose={onClose} title={`Login for ${name}`} size={560} withCloseButton={false}>
      <DialogForm
        form={form}
        onSubmit={save}
        onCancel={onClose}
        submitLabel="Save login"
        errorTitle="The login was not saved."
        note={form.hasSecret && storageNote}
        extraButton={
          machine.way.kind === 'own' && (
            <Button variant="default" size="md" onClick={switchToSharedLogin}>
              Use the shared login
            </Button>
          )
        }
      >
        <EndpointFields {...form.endpointProps} autoFocus />
      </DialogForm>
    </Modal>
  )
}
