// Shows connection progress or errors until the first cluster snapshot arrives.
import type { ErrorCode } from '#shared/errors.ts'
import { useApi } from '#api/ApiProvider.tsx'
import type { ClusterSnapshot } from '#api/clusterHooks.ts'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import typography from '#ui/typography.module.css'
import { ConnectButton } from '../connections/ConnectButton.tsx'
import { needsUserInput } from '#shared/state/connectionStatus.ts'
import { Countdown } from '../connections/Countdown.tsx'
import { HostKeyChanged } from '../connections/HostKeyChanged.tsx'
import { hostKeyOf } from '../connections/sshErrorDetails.ts'
import { ConnectionFixButtons } from '../connections/ConnectionFixButtons.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'
import { OtherManagers } from '../cluster/recovery/OtherManagers.tsx'
import classes from './Frame.module.css'

export function ClusterPlaceholder({ state }: { readonly state: ClusterSnapshot }) {
  const api = useApi()
  const { connection, link } = state
  switch (link.state) {
    case 'idle':
      return (
        <div className={classes.centre}>
          <EmptyState
            isPage
            title={`${connection.name} is not connected`}
            action={<ConnectButton variant="filled" connectionId={connection.id} />}
          >
            Connect to see this cluster. Swarmdeck does not keep a cluster’s state after disconnecting.
          </EmptyState>
        </div>
      )
    case 'connecting':
      return <Waiting name={connection.name} label={link.step} />
    case 'asking':
      return <Waiting name={connection.name} label={`${link.host} is waiting for your input`} />
    case 'connected':
      return <Waiting name={connection.name} label={`Loading ${connection.name}`} />
    case 'reconnecting':
    case 'failed':
      if (link.waiting !== undefined) return <Waiting name={connection.name} label={link.waiting} />
      break
  }
  const retry = () => void api.client.connections.connect({ id: connection.id }).catch(notifyError)
  const changedHostKey = link.error.code === 'ssh.hostKeyChanged' ? hostKeyOf(link.error) : null
  return (
    <div className={classes.centre}>
      <div className={classes.notice}>
        <h1 className={typography.visuallyHidden}>{connection.name}</h1>
        {changedHostKey === null ? (
          <ErrorNotice
            error={link.error}
            title={titleOf(link.error.code, connection.name)}
            action={
              <ConnectionFixButtons
                variant="filled"
                connection={connection}
                error={link.error}
                onRetry={retry}
                withEdit
              />
            }
          />
        ) : (
          <HostKeyChanged
            connection={connection}
            error={link.error}
            hostKey={changedHostKey}
            onRetry={retry}
          />
        )}
        {link.nextTryAt !== null && (
          <p aria-live="off" style={{ color: 'var(--sd-text3)', marginTop: 8 }}>
            Retrying <Countdown until={link.nextTryAt} />.
          </p>
        )}
        {!needsUserInput(link.error) && (
          <div style={{ marginTop: 16 }}>
            <OtherManagers connection={connection} />
          </div>
        )}
      </div>
    </div>
  )
}

function titleOf(code: ErrorCode, name: string): string {
  if (code === 'ssh.hostKeyUnknown') return `Verify the host key of ${name} to connect for the first time.`
  if (code === 'ssh.secretNeeded') return `${name} needs a password.`
  if (code === 'ssh.passphraseNeeded') return `${name} needs the passphrase for its SSH key.`
  return `Cannot connect to ${name}.`
}

function Waiting({ name, label }: { readonly name: string; readonly label: string }) {
  return (
    <div className={classes.gutter}>
      <h1 className={typography.visuallyHidden}>{name}</h1>
      <LoadingRows label={label} rows={8} />
    </div>
  )
}
