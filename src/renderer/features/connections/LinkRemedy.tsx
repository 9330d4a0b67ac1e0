// Buttons that fix a failed connection: verify the key, enter a secret, retry or edit. None of them bypasses a
// changed or revoked host key.
import { Button } from '@mantine/core'
import type { AppErrorData, ErrorCode } from '../../../shared/errors.ts'
import type { Connection } from '../../../shared/model/connection.ts'
import { useConnectionDialogs } from './connectionDialogsContext.ts'
import { hopOf, needsKey } from './hostKeyDetails.ts'

export const aboutSecret: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'ssh.passphraseNeeded',
  'ssh.secretNeeded',
])

export interface LinkRemedyProps {
  readonly connection: Connection
  readonly error: AppErrorData
  readonly onRetry: () => void
  readonly withEdit?: boolean
}

/** Picks the most useful action for the error. */
export function useLinkRemedy({ connection, error, onRetry }: LinkRemedyProps): {
  readonly label: string
  readonly run: () => void
} {
  const dialogs = useConnectionDialogs()
  if (error.code === 'ssh.hostKeyUnknown')
    return { label: 'Verify host key…', run: () => dialogs.meet(connection.id) }
  if (aboutSecret.has(error.code)) {
    const what = error.code === 'ssh.passphraseNeeded' ? 'passphrase' : 'password'
    return { label: `Enter the ${what}…`, run: () => dialogs.askSecret(connection.id) }
  }
  const mayChooseKey = connection.endpoint.kind === 'ssh' && hopOf(error) <= connection.endpoint.jump.length
  if (needsKey(error) && mayChooseKey)
    return { label: 'Choose the key…', run: () => dialogs.askKey(connection.id) }
  return { label: 'Try now', run: onRetry }
}

export function LinkRemedy(props: LinkRemedyProps) {
  const { connection, withEdit = false } = props
  const dialogs = useConnectionDialogs()
  const { label, run } = useLinkRemedy(props)
  return (
    <>
      <Button size="xs" onClick={run}>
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
