// Forwards a task's port to this computer and offers to open it in the browser.
import { Autocomplete, Button, Select, TextInput } from '@mantine/core'
import { IconExternalLink } from '@tabler/icons-react'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import type { PortForward } from '#shared/model/containers/portForward.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { ConfirmForm } from '#ui/dialog/ConfirmForm.tsx'
import { CopyButton } from '#ui/CopyButton.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { mapErrorToFields } from '#ui/form/validation.ts'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { localAddress } from './localAddress.ts'
import classes from './Forwards.module.css'

interface OpenPortOptions {
  readonly connectionId: string
  readonly service: Pick<Service, 'name' | 'ports'>
  /** Running tasks only. */
  readonly tasks: readonly Task[]
  /** The container port to preselect. */
  readonly target?: number
}

export function openForwardPortDialog(options: OpenPortOptions): void {
  openDialog(`Forward a port to ${options.service.name}`, ({ close }) => (
    <OpenPortForm {...options} onClose={close} />
  ))
}

const invalidPortMessage = 'Enter a number from 1 to 65535.'
const isPortNumber = (text: string): boolean =>
  /^\d{1,5}$/.test(text) && Number(text) >= 1 && Number(text) <= 65_535

function OpenPortForm({
  connectionId,
  service,
  tasks,
  target,
  onClose,
}: OpenPortOptions & { readonly onClose: () => void }) {
  const client = useClient()
  const form = useFormState({
    initial: { task: tasks[0]?.id ?? '', port: target === undefined ? null : String(target), localPort: '' },
    toFieldErrors: mapErrorToFields('localPort'),
  })
  const { task, localPort } = form.values
  const [activeForward, setActiveForward] = useState<PortForward | null>(null)
  const exposedPorts = useQuery({
    queryKey: ['forwards.ports', connectionId, task],
    queryFn: ({ signal }) => client.forwards.ports({ connectionId, task }, { signal }),
    retry: false,
  })
  const publishedPorts = service.ports.filter(({ protocol }) => protocol === 'tcp').map((each) => each.target)
  const ports = [...new Set([...publishedPorts, ...(exposedPorts.data ?? [])])].map(String)
  const port = form.values.port ?? ports[0] ?? ''
  const isLocalPortValid = localPort === '' || isPortNumber(localPort)
  const open = async () => {
    const chosen = localPort === '' ? {} : { localPort: Number(localPort) }
    setActiveForward(await client.forwards.open({ connectionId, task, port: Number(port), ...chosen }))
  }
  if (activeForward !== null) return <ForwardResult forward={activeForward} onClose={onClose} />
  return (
    <ConfirmForm
      intro="Forwards a container port to 127.0.0.1 on the computer that runs Swarmdeck. Traffic goes through Swarmdeck’s connection to the task’s node."
      confirm="Forward port"
      hasField
      waiting={!isPortNumber(port) || !isLocalPortValid || task === ''}
      busy={form.isPending}
      error={form.failure}
      onClose={onClose}
      onConfirm={() => form.submit(open)}
    >
      <Select
        label="Task"
        data={tasks.map(({ id, name }) => ({ value: id, label: name }))}
        {...form.select('task')}
      />
      <Autocomplete
        data-autofocus
        label="Port in the container"
        data={ports}
        {...form.field('port')}
        value={port}
        error={port !== '' && !isPortNumber(port) ? invalidPortMessage : null}
        openOnFocus={false}
        filter={({ options }) => options}
      />
      <TextInput
        label="Port on this computer"
        placeholder={isPortNumber(port) && Number(port) >= 1024 ? `${port} if available` : 'Any free port'}
        inputMode="numeric"
        value={localPort}
        onChange={(event) => {
          form.set({ localPort: event.currentTarget.value.trim() })
          form.setFailure(null)
        }}
        error={isLocalPortValid ? form.errors['localPort'] : invalidPortMessage}
      />
    </ConfirmForm>
  )
}

function ForwardResult({
  forward,
  onClose,
}: {
  readonly forward: PortForward
  readonly onClose: () => void
}) {
  const address = localAddress(forward)
  return (
    <div className={classes.opened}>
      <p>
        Port {forward.port} of {forward.name} is available at <code>{address}</code>. To stop forwarding, use
        the “Forwarded ports” bar at the bottom of the window.
      </p>
      <div className={classes.buttons}>
        <CopyButton text={address} label="Copy the address" variant="text" />
        <Button variant="default" size="md" onClick={onClose}>
          Close
        </Button>
        <Button
          component="a"
          href={address}
          target="_blank"
          rel="noreferrer"
          size="md"
          data-autofocus
          leftSection={<IconExternalLink size={15} stroke={1.6} aria-hidden />}
          onClick={onClose}
        >
          Open in browser
        </Button>
      </div>
    </div>
  )
}
