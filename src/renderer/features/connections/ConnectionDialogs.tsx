// Renders the connection dialogs, one at a time. Components open them with `useConnectionDialogs`.
import { Modal, PasswordInput } from '@mantine/core'
import { useMutation } from '@tanstack/react-query'
import { useState, useMemo, type ReactNode } from 'react'
import { useNavigate, useMatch } from 'react-router'
import { AppError, type AppErrorData } from '#shared/errors.ts'
import type { LinkState, Connection, DiscoveredEndpoint } from '#shared/model/connection.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { address } from '#api/pageUrls.ts'
import { useConnections } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { DialogForm } from '#ui/form/DialogForm.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { validIf } from '#ui/form/validation.ts'
import { useGlobalRoleBlock } from '../actions/useDisabledReason.ts'
import { ConfirmDialog } from '#ui/dialog/ConfirmDialog.tsx'
import { ConnectionFormDialog } from './ConnectionFormDialog.tsx'
import { toConnectionForm, validateConnectionForm, withKeyAuth } from './connectionForm.ts'
import { VerifyHostKeyDialog } from './VerifyHostKeyDialog.tsx'
import { ConnectionDialogsContext, type ConnectionDialogActions } from './connectionDialogsContext.ts'
import { hopOf, hostKeyOf } from './sshErrorDetails.ts'
import { KeyFileField } from './KeyFileField.tsx'
import { missingSecretCodes } from './ConnectionFixButtons.tsx'
import { AuthPromptFields } from './AuthPromptFields.tsx'
import { useSecretStorageNote } from './secretStorageNote.ts'
import { notifyError } from '#ui/notice/notifyError.ts'

type ConnectionPromptKind = 'meet' | 'key' | 'secret'
type OpenDialog =
  | { readonly kind: 'add'; readonly place: DiscoveredEndpoint | null }
  | { readonly kind: 'edit'; readonly connection: Connection; readonly place: DiscoveredEndpoint | null }
  | { readonly kind: 'remove'; readonly connection: Connection }
  | { readonly kind: ConnectionPromptKind; readonly connectionId: string }

export function ConnectionDialogs({ children }: { readonly children: ReactNode }) {
  const [open, setOpen] = useState<OpenDialog | null>(null)
  const [secretQueue, setSecretQueue] = useState<readonly string[]>([])
  const blocked = useGlobalRoleBlock()
  const actions = useMemo<ConnectionDialogActions>(() => {
    // The user can choose "Add Cluster" in the native menu while a dialog is open. Ignore the command, so that
    // the dialog's input is not lost.
    const openIfAllowed = (next: OpenDialog) =>
      blocked === null
        ? setOpen((current) => (next.kind === 'add' ? (current ?? next) : next))
        : notifyError(new AppError('access.denied', `${blocked}.`))
    return {
      add: (discovered) => openIfAllowed({ kind: 'add', place: discovered ?? null }),
      edit: (connection, discovered) =>
        openIfAllowed({ kind: 'edit', connection, place: discovered ?? null }),
      remove: (connection) => openIfAllowed({ kind: 'remove', connection }),
      verifyHostKey: (connectionId) => setOpen({ kind: 'meet', connectionId }),
      promptForKey: (connectionId) => setOpen({ kind: 'key', connectionId }),
      promptForSecret: (connectionId) => setOpen({ kind: 'secret', connectionId }),
      promptForSecrets: setSecretQueue,
    }
  }, [blocked])
  const close = () => setOpen(null)
  return (
    <ConnectionDialogsContext value={actions}>
      {children}
      {open?.kind === 'add' && <ConnectionFormDialog discovered={open.place} onClose={close} />}
      {open?.kind === 'edit' && (
        <ConnectionFormDialog connection={open.connection} discovered={open.place} onClose={close} />
      )}
      {open?.kind === 'remove' && <RemoveDialog connection={open.connection} onClose={close} />}
      {(open?.kind === 'meet' || open?.kind === 'key' || open?.kind === 'secret') && (
        <ConnectionPromptDialog kind={open.kind} connectionId={open.connectionId} onClose={close} />
      )}
      {open === null && (
        <SecretPromptQueue
          connectionIds={secretQueue}
          onDone={(id) => setSecretQueue((before) => before.filter((each) => each !== id))}
        />
      )}
    </ConnectionDialogsContext>
  )
}

interface ConnectionPromptDialogProps {
  readonly kind: ConnectionPromptKind
  readonly connectionId: string
  readonly onClose: () => void
}

interface SecretPromptQueueProps {
  readonly connectionIds: readonly string[]
  readonly onDone: (connectionId: string) => void
}

/**
 * Prompts for each connection's missing password or passphrase, one at a time. After that, it shows any
 * keyboard-interactive prompts from SSH servers.
 */
function SecretPromptQueue({ connectionIds, onDone }: SecretPromptQueueProps) {
  const { list } = useConnections()
  const next = list?.find(
    ({ connection, glance: { link } }) =>
      connectionIds.includes(connection.id) &&
      link.state === 'failed' &&
      missingSecretCodes.has(link.error.code),
  )
  if (next === undefined) return <AuthPromptDialog />
  const { id } = next.connection
  return <ConnectionPromptDialog key={id} kind="secret" connectionId={id} onClose={() => onDone(id)} />
}

/**
 * Asks for the input that a failed connection needs: a password, a private key or host key verification.
 * Renders nothing once the connection is no longer in the failed state.
 */
function ConnectionPromptDialog({ kind, connectionId, onClose }: ConnectionPromptDialogProps) {
  const { list } = useConnections()
  const saved = list?.find((each) => each.connection.id === connectionId)
  const link = saved?.glance.link
  if (!saved || link?.state !== 'failed') return null
  if (kind === 'secret') {
    return <SecretDialog connection={saved.connection} error={link.error} onClose={onClose} />
  }
  if (kind === 'key') return <KeyDialog connection={saved.connection} error={link.error} onClose={onClose} />
  const hostKey = hostKeyOf(link.error)
  if (hostKey === null || link.error.code !== 'ssh.hostKeyUnknown') return null
  return <VerifyHostKeyDialog name={saved.connection.name} hostKey={hostKey} onClose={onClose} />
}

interface RemoveDialogProps {
  readonly connection: Connection
  readonly onClose: () => void
}

function RemoveDialog({ connection, onClose }: RemoveDialogProps) {
  const client = useClient()
  const navigate = useNavigate()
  const isCurrent = useMatch('/c/:connectionId/*')?.params.connectionId === connection.id
  const remove = useMutation({
    mutationFn: async () => {
      await client.connections.remove({ id: connection.id })
      onClose()
      if (isCurrent) await navigate(address.welcome)
    },
  })
  return (
    <ConfirmDialog
      opened
      onClose={onClose}
      onConfirm={() => remove.mutate()}
      title={`Remove ${connection.name} from Swarmdeck?`}
      consequences={
        connection.demo
          ? [
              {
                tone: 'warn',
                text: 'The demo swarm will stop.',
                detail: 'Opening the demo again will start a new swarm.',
              },
            ]
          : [
              {
                tone: 'ok',
                text: 'The cluster will keep running.',
                detail: 'Nothing in the cluster will change.',
              },
              {
                tone: 'warn',
                text: 'The connection’s address and saved credentials will be deleted.',
                detail: 'Key files, known_hosts and the audit log will be kept.',
              },
            ]
      }
      note={connection.demo ? null : 'To undo, add the cluster again'}
      confirm={`Remove ${connection.name}`}
      destructive
      busy={remove.isPending}
      error={remove.error && errorData(remove.error)}
      errorTitle={`${connection.name} was not removed.`}
    />
  )
}

interface ErrorDialogProps {
  readonly connection: Connection
  readonly error: AppErrorData
  readonly onClose: () => void
}

// SSH servers limit authentication attempts, and may disconnect before all private keys have been tried. This
// dialog lets the user choose the right key.

function KeyDialog({ connection, error, onClose }: ErrorDialogProps) {
  const client = useClient()
  const form = useFormState({
    initial: { path: '' },
    validate: ({ path }) => validIf(path.trim() !== '', path),
  })
  const connect = async (path: string) => {
    const chosen = withKeyAuth(toConnectionForm(connection), hopOf(error), path)
    const parsed = chosen && validateConnectionForm(chosen.form, connection.endpoint)
    if (parsed === null || 'errors' in parsed) return
    await client.connections.update({ id: connection.id, endpoint: parsed.draft.endpoint })
    await client.connections.connect({ id: connection.id })
    onClose()
  }
  return (
    <Modal opened onClose={onClose} title={`Key for ${connection.name}`} withCloseButton={false}>
      <DialogForm
        form={form}
        onSubmit={connect}
        onCancel={onClose}
        submitLabel="Connect"
        disabled={!form.isValid}
        intro={error.message}
      >
        <KeyFileField {...form.field('path')} autoFocus />
      </DialogForm>
    </Modal>
  )
}

// Prompts for a missing password or passphrase. The dialog names the host and says whether the value will
// be saved.

function SecretDialog({ connection, error, onClose }: ErrorDialogProps) {
  const client = useClient()
  const secretsNote = useSecretStorageNote()
  const form = useFormState({
    initial: { secret: '' },
    validate: ({ secret }) => validIf(secret !== '', secret),
  })
  const hop = hopOf(error)
  const isPassphrase = error.code === 'ssh.passphraseNeeded'
  const secretKind = isPassphrase ? 'passphrase' : 'password'

  const connect = async (secret: string) => {
    await client.connections.provideSecret({ id: connection.id, secret, hop })
    onClose()
  }
  return (
    <Modal
      opened
      onClose={onClose}
      title={`${isPassphrase ? 'Passphrase' : 'Password'} for ${connection.name}`}
      withCloseButton={false}
    >
      <DialogForm
        form={form}
        onSubmit={connect}
        onCancel={onClose}
        submitLabel="Connect"
        disabled={!form.isValid}
        intro={error.message}
        note={secretsNote}
      >
        <PasswordInput
          label={`Enter the ${secretKind} for ${formatHop(connection, hop)}`}
          {...form.text('secret')}
          autoComplete="off"
          visibilityToggleButtonProps={{ 'aria-label': `Show the ${secretKind}` }}
          data-autofocus
        />
      </DialogForm>
    </Modal>
  )
}

/** Formats an SSH host like `deploy@10.20.0.11`. Hop 0 is the target host, and jump hosts start at 1. */
function formatHop({ endpoint }: Connection, hop: number): string {
  if (endpoint.kind !== 'ssh') return 'this connection'
  const sshHost = hop === 0 ? endpoint : endpoint.jump[hop - 1]
  return sshHost === undefined ? 'this connection' : `${sshHost.user}@${sshHost.host}`
}

// The state of a connection whose SSH server is waiting for keyboard-interactive input, such as a one-time code.

type PromptState = Extract<LinkState, { state: 'asking' }>

/** Opens automatically for the first connection with a pending prompt. */
function AuthPromptDialog() {
  const { list } = useConnections()
  for (const { connection, glance } of list ?? []) {
    if (glance.link.state === 'asking') {
      return (
        <PromptForm
          key={glance.link.askId}
          connectionId={connection.id}
          name={connection.name}
          link={glance.link}
        />
      )
    }
  }
  return null
}

interface PromptFormProps {
  readonly connectionId: string
  readonly name: string
  readonly link: PromptState
}

function PromptForm({ connectionId, name, link }: PromptFormProps) {
  const client = useClient()
  const form = useFormState({ initial: { answers: link.prompts.map(() => '') } })
  const [isSent, setSent] = useState(false)
  const send = (values: string[] | null) => {
    setSent(true)
    client.connections
      .answer({ id: connectionId, askId: link.askId, answers: values })
      .catch((error: unknown) => {
        setSent(false)
        notifyError(error)
      })
  }
  return (
    <Modal opened={!isSent} onClose={() => send(null)} title={`Log in to ${name}`} withCloseButton={false}>
      <DialogForm
        form={form}
        onSubmit={({ answers }) => send(answers)}
        onCancel={() => send(null)}
        submitLabel="Answer"
        cancelLabel="Cancel"
        note="These answers are not saved."
        intro={
          link.title === ''
            ? `${link.host} needs more information to log you in.`
            : `${link.host}: ${link.title}`
        }
      >
        <AuthPromptFields
          prompts={link.prompts}
          answers={form.values.answers}
          onChange={(answers) => form.set({ answers: [...answers] })}
          autoFocus
        />
      </DialogForm>
    </Modal>
  )
}
