// Shows the swarm's unlock key and offers to save it in Swarmdeck. The renderer does not retain the key after
// the dialog closes.
import { Button, Checkbox } from '@mantine/core'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import type { Client } from '#shared/contract/index.ts'
import type { AppErrorData } from '#shared/errors.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { appInfoQuery, keys, swarmDetailsQuery } from '#api/queries.ts'
import { CopyButton } from '#ui/CopyButton.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { describeSecretStorage } from '../connections/secretStorageNote.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import classes from './UnlockKey.module.css'

export interface UnlockKeyProps {
  readonly connectionId: string
  readonly onClose: () => void
  /** True for a newly generated key. The user must confirm that they stored it before the dialog can close. */
  readonly isNew?: boolean
  /**
   * The ID of the setup wizard run that created the swarm. If no manager can provide the unlock key, the
   * dialog shows the key that the wizard saved.
   */
  readonly setupId?: string
}

export function UnlockKey(props: UnlockKeyProps) {
  const [attempt, setAttempt] = useState(0)
  return <KeyView key={attempt} {...props} retry={() => setAttempt(attempt + 1)} />
}

interface KeyViewProps extends UnlockKeyProps {
  readonly retry: () => void
}

function KeyView({ connectionId, onClose, retry, isNew = false, setupId }: KeyViewProps) {
  const { key, error, isFromSetup } = useUnlockKey(connectionId, setupId)
  const [stored, setStored] = useState(!isNew)
  if (error !== null) {
    return (
      <div className={classes.form}>
        <ErrorNotice error={error} title="The unlock key could not be read." onRetry={retry} />
        <CloseFooter onClose={onClose} closable />
      </div>
    )
  }
  if (key === null) return <LoadingRows label="Loading the unlock key" rows={2} />
  if (key === '') {
    return (
      <div className={classes.form}>
        <p className={classes.description}>Autolock is off, so there is no key.</p>
        <CloseFooter onClose={onClose} closable />
      </div>
    )
  }
  return (
    <div className={classes.form}>
      <p className={classes.description}>
        After a restart, a manager stays locked until you enter this key. Without the key, that manager’s data
        cannot be recovered. Store the key somewhere you can reach even if the whole cluster is down.
      </p>
      <div className={classes.key}>
        <code>{key}</code>
        <CopyButton text={key} label="Copy the key" />
      </div>
      {isFromSetup ? (
        <p className={classes.note}>
          No manager can provide the current key, so the swarm’s original key is shown. The original key works
          only if it has never been rotated.
        </p>
      ) : (
        <SaveKeyCheckbox connectionId={connectionId} />
      )}
      {isNew && (
        <Checkbox
          label="I have stored the key"
          checked={stored}
          onChange={(event) => setStored(event.currentTarget.checked)}
          data-autofocus
        />
      )}
      <CloseFooter onClose={onClose} closable={stored} />
    </div>
  )
}

function CloseFooter({ onClose, closable }: { readonly onClose: () => void; readonly closable: boolean }) {
  return (
    <div className={classes.foot}>
      <span className={classes.note}>{closable ? '' : 'The key will not be shown again automatically.'}</span>
      <Button size="md" variant="default" disabled={!closable} onClick={onClose}>
        Close
      </Button>
    </div>
  )
}

function SaveKeyCheckbox({ connectionId }: { readonly connectionId: string }) {
  const client = useClient()
  const queryClient = useQueryClient()
  const app = useQuery(appInfoQuery(client))
  const details = useQuery(swarmDetailsQuery(client, connectionId))
  const [optimistic, setOptimistic] = useState<boolean | null>(null)
  const isSaved = optimistic ?? details.data?.unlockKeyKept ?? false
  const setSaved = async (next: boolean) => {
    setOptimistic(next)
    try {
      await client.swarm.keepUnlockKey({ connectionId, keep: next })
    } catch (thrown) {
      setOptimistic(!next)
      notifyError(thrown)
    }
    await queryClient.invalidateQueries({ queryKey: keys.swarm(connectionId) })
  }
  return (
    <Checkbox
      label="Save the key in Swarmdeck"
      classNames={{ body: classes.checkTop ?? '' }}
      description={describeSecretStorage(app.data?.secrets ?? null)}
      checked={isSaved}
      disabled={details.data === undefined}
      onChange={(event) => void setSaved(event.currentTarget.checked)}
    />
  )
}

interface KeyOrError {
  readonly key: string | null
  readonly error: AppErrorData | null
  /** True if this is the key that the setup wizard saved, because no manager could provide the current key. */
  readonly isFromSetup?: boolean
}
/** Loads the unlock key into component state. It avoids `useQuery`, so that the key is never cached. */
function useUnlockKey(connectionId: string, setupId: string | undefined): KeyOrError {
  const client = useClient()
  const [result, setResult] = useState<KeyOrError>({ key: null, error: null })
  useEffect(() => {
    const stop = new AbortController()
    void readKey(client, { connectionId, setupId }, stop.signal).then((response) =>
      stop.signal.aborted ? undefined : setResult(response),
    )
    return () => stop.abort()
  }, [client, connectionId, setupId])
  return result
}

async function readKey(
  client: Client,
  { connectionId, setupId }: { readonly connectionId: string; readonly setupId: string | undefined },
  signal: AbortSignal,
): Promise<KeyOrError> {
  try {
    const { key } = await client.swarm.unlockKey({ connectionId }, { signal })
    return { key, error: null }
  } catch (error) {
    const setupKey = setupId === undefined ? '' : await readSetupKey(client, setupId, signal)
    return setupKey === ''
      ? { key: null, error: errorData(error) }
      : { key: setupKey, error: null, isFromSetup: true }
  }
}

/**
 * Reads the unlock key that the setup wizard saved. This is only a fallback, so a failure returns an empty
 * string and the caller shows the original error from the manager.
 */
async function readSetupKey(client: Client, setupId: string, signal: AbortSignal): Promise<string> {
  try {
    return (await client.setup.unlockKey({ id: setupId }, { signal })).key
  } catch {
    return ''
  }
}
