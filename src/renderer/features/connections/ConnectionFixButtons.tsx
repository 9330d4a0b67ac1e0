// Buttons for fixing a failed connection: verify the host key, enter a password, retry or edit the connection.
// There is deliberately no button to accept a changed or revoked host key.
import { Button } from '@mantine/core'
import type { AppErrorData, ErrorCode } from '#shared/errors.ts'
import type { Connection } from '#shared/model/connection.ts'
import { useConnectionDialogs } from './connectionDialogsContext.ts'
import { openHostKeyChanged } from './HostKeyChanged.tsx'
import { hopOf, hostKeyOf, needsKeyChoice } from './sshErrorDetails.ts'

export const missingSecretCodes: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'ssh.passphraseNeeded',
  'ssh.secretNeeded',
])

export interface ConnectionFixProps {
  readonly connection: Connection
  readonly error: AppErrorData
  readonly onRetry: () => void
  readonly withEdit?: boolean
  readonly variant?: 'default' | 'filled'
}

/** Picks the most useful action for the error. */
export function useConnectionFix({ connection, error, onRetry }: ConnectionFixProps): {
  readonly label: string
  readonly run: () => void
} {
  const dialogs = useConnectionDialogs()
  if (error.code === 'ssh.hostKeyUnknown')
    return { label: 'Verify host key…', run: () => dialogs.verifyHostKey(connection.id) }
  const hostKey = error.code === 'ssh.hostKeyChanged' ? hostKeyOf(error) : null
  if (hostKey !== null)
    return { label: 'Show fix…', run: () => openHostKeyChanged({ connection, error, hostKey, onRetry }) }
  if (missingSecretCodes.has(error.code)) {
    const secretKind = error.code === 'ssh.passphraseNeeded' ? 'passphrase' : 'password'
    return { label: `Enter the ${secretKind}…`, run: () => dialogs.promptForSecret(connection.id) }
  }
  const canChooseKey = connection.endpoint.kind === 'ssh' && hopOf(error) <= connection.endpoint.jump.length
  if (needsKeyChoice(error) && canChooseKey)
    return { label: 'Choose the key…', run: () => dialogs.promptForKey(connection.id) }
  return { label: 'Try now', run: onRetry }
}

export function ConnectionFixButtons(props: ConnectionFixProps) {
  const { connection, withEdit = false, variant = 'default' } = props
  const dialogs = useConnectionDialogs()
  const { label, run } = useConnectionFix(props)
  return (
    <>
      <Button variant={variant} size="xs" onClick={run}>
        {label}
      </Button>
      {withEdit && !connection.demo && (
        <Button size="xs" variant="default" onClick={() => dialogs.edit(connection)}>
          Edit connection…
        </Button>
      )}
    </>
  )
}
