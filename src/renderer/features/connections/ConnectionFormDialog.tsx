// Adds or edits a connection, with an optional test before saving.
import { Button, Modal, SegmentedControl, Switch, TextInput } from '@mantine/core'
import { useState, type FormEvent } from 'react'
import { Link, useNavigate } from 'react-router'
import type {
  ConnectionTest,
  Connection,
  ConnectionDraft,
  DiscoveredEndpoint,
} from '#shared/model/connection.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { address } from '#api/pageUrls.ts'
import { useConnections } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { DialogFooter } from '#ui/form/DialogForm.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { useEndpointForm, ENDPOINT_KINDS } from './useEndpointForm.ts'
import dialog from './Dialog.module.css'
import { EndpointFields } from './EndpointFields.tsx'
import { VerifyHostKeyDialog } from './VerifyHostKeyDialog.tsx'
import {
  emptyForm,
  toConnectionForm,
  validateConnectionForm,
  expandForm,
  suggestedName,
  withKeyAuth,
  type ConnectionForm,
} from './connectionForm.ts'
import { needsUserInput, hopOf, needsKeyChoice } from './sshErrorDetails.ts'
import { formatLatency } from './latency.ts'
import { useSecretStorageNote } from './secretStorageNote.ts'
import { transportLabels } from './transportLabels.ts'

export interface AddressDialogProps {
  /** Omit to add a new connection. */
  readonly connection?: Connection
  /** Prefills the form from an endpoint found on this computer. */
  readonly discovered?: DiscoveredEndpoint | null
  readonly onClose: () => void
}

export function ConnectionFormDialog({ connection, discovered = null, onClose }: AddressDialogProps) {
  const client = useClient()
  const navigate = useNavigate()
  const secretsNote = useSecretStorageNote()
  const [request, setRequest] = useState<'save' | 'test'>('save')
  const [testResult, setTestResult] = useState<ConnectionTest | null>(null)
  const [waitMessage, setWaitMessage] = useState<string | null>(null)
  /** The saved connection that leads to the same swarm as the entered address, if there is one. */
  const [duplicate, setDuplicate] = useState<Connection | null>(null)
  const connections = (useConnections().list ?? []).map((each) => each.connection)
  const isNew = connection === undefined
  // Choosing a discovered endpoint replaces the address, so do not reuse the old address's password or
  // passphrase.
  const existing = discovered === null ? connection : undefined
  const isDemo = connection?.demo === true
  const form = useEndpointForm(initialForm(connection, discovered), (values) =>
    // The demo has no address to change.
    isDemo
      ? { draft: { name: values.name, readOnly: values.readOnly, endpoint: connection.endpoint } }
      : validateConnectionForm(values, existing?.endpoint),
  )
  const { values, failure, unknownHostKey: hostKey } = form

  const change = (patch: Partial<ConnectionForm>) => {
    form.set(patch)
    setTestResult(null)
    setDuplicate(null)
  }

  const submit = (
    kind: typeof request,
    send: (draft: ConnectionDraft, signal: AbortSignal) => Promise<void>,
  ) => {
    setRequest(kind)
    setTestResult(null)
    form.submit((draft, signal) => send(draft, signal).catch(promptForSshKey))
  }
  const promptForSshKey = (thrown: unknown) => {
    const error = errorData(thrown)
    const keyPrompt = needsKeyChoice(error) ? withKeyAuth(expandForm(values), hopOf(error), '') : null
    if (keyPrompt === null) throw thrown
    form.set(keyPrompt.form)
    form.setErrors({ [keyPrompt.field]: `${error.message} ${error.hint}` })
  }
  const runTest = async (draft: ConnectionDraft, signal: AbortSignal): Promise<ConnectionTest | null> => {
    const input = { ...draft, editedId: existing?.id }
    try {
      for await (const { waiting, result } of client.connections.testWithProgress(input, { signal })) {
        if (result !== null) return result
        setWaitMessage(waiting)
      }
      return null
    } finally {
      setWaitMessage(null)
    }
  }
  /**
   * Finds a saved connection to the same swarm as `draft`. Returns null if the draft's address is
   * unreachable, so that the user can still save the connection.
   */
  const findSavedSwarm = async (draft: ConnectionDraft, signal: AbortSignal): Promise<Connection | null> => {
    if (!connections.some(({ swarmId }) => swarmId !== undefined)) return null
    const found = testResult ?? (await runTest(draft, signal).catch(() => null))
    return connections.find(({ id }) => id === found?.savedAs) ?? null
  }
  const test = () => submit('test', async (draft, signal) => setTestResult(await runTest(draft, signal)))
  const save = (event: FormEvent) => {
    event.preventDefault()
    submit('save', async (draft, signal) => {
      if (isNew) {
        const savedConnection = duplicate === null ? await findSavedSwarm(draft, signal) : null
        if (signal.aborted) return
        if (savedConnection !== null) return setDuplicate(savedConnection)
        const added = await client.connections.add(draft)
        onClose()
        await navigate(address.overview(added.id))
      } else {
        await client.connections.update({ id: connection.id, ...draft })
        onClose()
      }
    })
  }
  if (hostKey !== null) {
    return (
      <VerifyHostKeyDialog
        name={values.name.trim() || suggestedName(values)}
        hostKey={hostKey}
        onClose={() => form.setFailure(null)}
        onTrusted={test}
      />
    )
  }
  return (
    <Modal
      opened
      onClose={onClose}
      title={isNew ? 'Add a cluster by its address' : `Edit ${connection.name}`}
      size={560}
      withCloseButton={false}
    >
      <form onSubmit={save} className={dialog.form} noValidate>
        <TextInput
          label="Name"
          placeholder={suggestedName(values) || 'prod-eu'}
          {...form.text('name')}
          onChange={(event) => change({ name: event.currentTarget.value })}
          autoComplete="off"
          data-autofocus={!isNew || undefined}
        />
        {!isDemo && (
          <>
            <SegmentedControl
              aria-label="Connection type"
              value={values.kind}
              onChange={(kind) => change({ kind })}
              data={ENDPOINT_KINDS}
            />
            <EndpointFields {...form.endpointProps} onChange={change} autoFocus={isNew} />
          </>
        )}
        <Switch
          label="Read-only: block all changes through this connection"
          checked={values.readOnly}
          onChange={(event) => change({ readOnly: event.currentTarget.checked })}
        />
        {waitMessage !== null && (
          <div role="status">
            <StatusLabel status="busy" wrap>
              {waitMessage}
            </StatusLabel>
          </div>
        )}
        {testResult !== null && <TestResult result={testResult} />}
        {duplicate !== null && (
          <div className={dialog.found} data-status="warn" role="status">
            <StatusLabel status="warn" strong>
              This node belongs to {duplicate.name}, a cluster that you already added
            </StatusLabel>
            <div>
              You need only one connection per swarm. If a manager stops responding, Swarmdeck switches to
              another manager.{' '}
              <Link to={address.overview(duplicate.id)} onClick={onClose}>
                Open {duplicate.name}
              </Link>
            </div>
          </div>
        )}
        {failure !== null && needsUserInput(failure) && (
          <div className={dialog.found} data-status="warn" role="status">
            <StatusLabel status="warn" strong>
              The server needs more input to log you in
            </StatusLabel>
            <div>
              {failure.message} {failure.hint}
            </div>
          </div>
        )}
        {failure !== null && !needsUserInput(failure) && (
          <ErrorNotice
            error={failure}
            title={request === 'test' ? 'Could not connect.' : 'The connection was not saved.'}
          />
        )}
        <DialogFooter
          onCancel={onClose}
          submitLabel={isNew ? (duplicate === null ? 'Add cluster' : 'Add anyway') : 'Save changes'}
          isPending={form.isPending && request === 'save'}
          note={form.hasSecret && secretsNote}
          extraButton={
            !isDemo && (
              <Button
                variant="default"
                size="md"
                loading={form.isPending && request === 'test'}
                onClick={test}
              >
                Test
              </Button>
            )
          }
        />
      </form>
    </Modal>
  )
}

function initialForm(
  connection: Connection | undefined,
  discovered: DiscoveredEndpoint | null,
): ConnectionForm {
  if (connection !== undefined)
    return toConnectionForm(
      discovered === null ? connection : { ...connection, endpoint: discovered.endpoint, savedSecrets: [] },
    )
  if (discovered !== null)
    return toConnectionForm({ name: discovered.name, readOnly: false, endpoint: discovered.endpoint })
  return emptyForm()
}

const swarmDescriptions: Readonly<Record<ConnectionTest['swarm'], string>> = {
  manager: 'a swarm manager',
  worker:
    'a worker, which only runs tasks. To see the cluster, connect to a manager (a node that controls the swarm)',
  none: 'not in a swarm',
  locked: 'a manager of a locked swarm',
}

function TestResult({ result }: { readonly result: ConnectionTest }) {
  const isManager = result.swarm === 'manager'
  return (
    <div className={dialog.found} data-status={isManager ? 'ok' : 'warn'} role="status">
      <StatusLabel status={isManager ? 'ok' : 'warn'} strong>
        Reached {result.nodeName} in {formatLatency(result.latencyMs)}
      </StatusLabel>
      <div>
        Engine {result.engineVersion}, API {result.apiVersion}, {transportLabels[result.via]}. This host is{' '}
        {swarmDescriptions[result.swarm]}.
      </div>
    </div>
  )
}
