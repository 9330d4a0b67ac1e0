// Adds or edits a connection, with an optional test before saving.
import { Button, Modal, SegmentedControl, Switch, TextInput } from '@mantine/core'
import { useState, type FormEvent } from 'react'
import { Link, useNavigate } from 'react-router'
import type {
  ConnectionTest,
  Connection,
  ConnectionDraft,
  FoundPlace,
} from '../../../shared/model/connection.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { address } from '../../api/addresses.ts'
import { useConnections } from '../../api/cluster.ts'
import { errorData } from '../../api/followStream.ts'
import { ErrorNotice } from '../../ui/ErrorNotice.tsx'
import { DialogFooter } from '../../ui/form/DialogForm.tsx'
import { StatusWord } from '../../ui/StatusWord.tsx'
import { useEndpointForm, ENDPOINT_KINDS } from './useEndpointForm.ts'
import dialog from './Dialog.module.css'
import { EndpointFields } from './EndpointFields.tsx'
import { FirstContactDialog } from './FirstContactDialog.tsx'
import {
  emptyForm,
  formOf,
  readForm,
  spreadForm,
  suggestedName,
  withKey,
  type ConnectionForm,
} from './connectionForm.ts'
import { asksUser, hopOf, needsKey } from './hostKeyDetails.ts'
import { formatLatency } from './latency.ts'
import { useSecretsKept } from './secretsKept.ts'
import { viaWords } from './viaWords.ts'

export interface AddressDialogProps {
  /** Omit to add a new connection. */
  readonly connection?: Connection
  /** Prefills the form from an endpoint found on this computer. */
  readonly place?: FoundPlace | null
  readonly onClose: () => void
}

export function AddressDialog({ connection, place = null, onClose }: AddressDialogProps) {
  const client = useClient()
  const navigate = useNavigate()
  const secretsNote = useSecretsKept()
  const [request, setRequest] = useState<'save' | 'test'>('save')
  const [tested, setTested] = useState<ConnectionTest | null>(null)
  /** Set if the new address belongs to a cluster that is already saved. */
  const [same, setSame] = useState<Connection | null>(null)
  const connections = (useConnections().list ?? []).map((each) => each.connection)
  const isNew = connection === undefined
  // Saved secrets belong to the old address, so they do not carry over to another endpoint.
  const kept = place === null ? connection : undefined
  const isDemo = connection?.demo === true
  const form = useEndpointForm(initialForm(connection, place), (values) =>
    // The demo has no address to change.
    isDemo
      ? { draft: { name: values.name, readOnly: values.readOnly, endpoint: connection.endpoint } }
      : readForm(values, kept?.endpoint),
  )
  const { values, failure, unknownHostKey: hostKey } = form

  const change = (part: Partial<ConnectionForm>) => {
    form.set(part)
    setTested(null)
    setSame(null)
  }

  const submit = (kind: typeof request, send: (draft: ConnectionDraft) => Promise<void>) => {
    setRequest(kind)
    setTested(null)
    form.submit((draft) => send(draft).catch(askForKey))
  }
  const askForKey = (thrown: unknown) => {
    const error = errorData(thrown)
    const asked = needsKey(error) ? withKey(spreadForm(values), hopOf(error), '') : null
    if (asked === null) throw thrown
    form.set(asked.form)
    form.setErrors({ [asked.field]: `${error.message} ${error.hint}` })
  }
  /** Skipped if no swarm is saved yet. An address that is unreachable now can still be saved. */
  const savedSwarmOf = async (draft: ConnectionDraft): Promise<Connection | null> => {
    if (!connections.some(({ swarmId }) => swarmId !== undefined)) return null
    const found = tested ?? (await client.connections.test(draft).catch(() => null))
    return connections.find(({ id }) => id === found?.savedAs) ?? null
  }
  const test = () => submit('test', async (draft) => setTested(await client.connections.test(draft)))
  const save = (event: FormEvent) => {
    event.preventDefault()
    submit('save', async (draft) => {
      if (isNew) {
        const known = same === null ? await savedSwarmOf(draft) : null
        if (known !== null) return setSame(known)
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
      <FirstContactDialog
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
            <EndpointFields
              {...form.endpointProps}
              onChange={change}
              secretKnown={kept?.secrets === 'saved' || kept?.secrets === 'session'}
              autoFocus={isNew}
            />
          </>
        )}
        <Switch
          label="Read-only: block all changes through this connection"
          checked={values.readOnly}
          onChange={(event) => change({ readOnly: event.currentTarget.checked })}
        />
        {tested !== null && <TestResult result={tested} />}
        {same !== null && (
          <div className={dialog.found} data-status="warn" role="status">
            <StatusWord status="warn" strong>
              This node belongs to {same.name}, which is already saved
            </StatusWord>
            <div>
              {same.name} shows the whole swarm, and switches to another manager if the saved one is not
              responding.{' '}
              <Link to={address.overview(same.id)} onClick={onClose}>
                Open {same.name}
              </Link>
            </div>
          </div>
        )}
        {failure !== null && asksUser(failure) && (
          <div className={dialog.found} data-status="warn" role="status">
            <StatusWord status="warn" strong>
              The server needs more input to log you in
            </StatusWord>
            <div>
              {failure.message} {failure.hint}
            </div>
          </div>
        )}
        {failure !== null && !asksUser(failure) && (
          <ErrorNotice
            error={failure}
            title={request === 'test' ? 'Could not connect.' : 'The connection was not saved.'}
          />
        )}
        <DialogFooter
          onCancel={onClose}
          submitLabel={isNew ? (same === null ? 'Add cluster' : 'Add anyway') : 'Save changes'}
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

function initialForm(connection: Connection | undefined, place: FoundPlace | null): ConnectionForm {
  if (connection !== undefined)
    return formOf(place === null ? connection : { ...connection, endpoint: place.endpoint })
  if (place !== null) return formOf({ name: place.name, readOnly: false, endpoint: place.endpoint })
  return emptyForm()
}

const swarmWords: Readonly<Record<ConnectionTest['swarm'], string>> = {
  manager: 'a manager of its swarm',
  worker:
    'a worker, which only runs tasks. To see the cluster, connect to a manager, one of the nodes that control the swarm',
  none: 'not in a swarm',
  locked: 'a manager of a locked swarm',
}

function TestResult({ result }: { readonly result: ConnectionTest }) {
  const isManager = result.swarm === 'manager'
  return (
    <div className={dialog.found} data-status={isManager ? 'ok' : 'warn'} role="status">
      <StatusWord status={isManager ? 'ok' : 'warn'} strong>
        Reached {result.nodeName} in {formatLatency(result.latencyMs)}
      </StatusWord>
      <div>
        Engine {result.engineVersion}, API {result.apiVersion}, {viaWords[result.via]}. It is{' '}
        {swarmWords[result.swarm]}.
      </div>
    </div>
  )
}
