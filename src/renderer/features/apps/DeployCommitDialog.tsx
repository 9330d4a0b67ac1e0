// Deploys a chosen commit. Switches to it if it was built before, and builds it otherwise.
import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useMemo, useRef, useState } from 'react'
import type { ActionInput } from '../../../shared/actions/index.ts'
import type { AppErrorData } from '../../../shared/errors.ts'
import type { App } from '../../../shared/model/app.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { errorData } from '../../api/followStream.ts'
import { ErrorNotice } from '../../ui/ErrorNotice.tsx'
import { LoadingRows } from '../../ui/LoadingRows.tsx'
import { openDialog, type DialogControl } from '../../ui/openDialog.tsx'
import { ActionForm } from '../actions/ActionForm.tsx'
import { unasked } from '../actions/unasked.ts'
import classes from './Apps.module.css'
import { builtVersion, currentVersion, placeIn } from './appWords.ts'
import { CommitPicker, type CommitChoice } from './CommitPicker.tsx'
import { RepositoryLogin } from './RepositoryLogin.tsx'
import { deployOf } from './useApps.ts'

export interface DeployCommitProps {
  readonly connectionId: string
  readonly app: App
  /** The demo cannot build images. */
  readonly isDemo: boolean
}

export const openDeployCommit = (props: DeployCommitProps): void =>
  openDialog(
    `Deploy a commit of ${props.app.name}`,
    (control) => <DeployCommitDialog {...props} control={control} />,
    680,
  )

function DeployCommitDialog({
  connectionId,
  app,
  isDemo,
  control,
}: DeployCommitProps & { readonly control: DialogControl }) {
  const client = useClient()
  const { source, type, port } = app
  const [typed, setTyped] = useState('')
  const [chosen, setChosen] = useState<CommitChoice | null>(null)
  /** The commit was built before, but its image has been removed. */
  const [isGone, setGone] = useState(false)
  const form = useRef<HTMLDivElement>(null)
  const offers = useQuery({
    queryKey: ['offers', connectionId, app.name],
    queryFn: ({ signal }) => client.apps.offers({ connectionId, app: app.name }, { signal }),
    retry: false,
  })
  const built = chosen?.commit ? switchable(app, chosen.commit.commit) : undefined
  const isRead = chosen !== null && !isDemo && (built === undefined || isGone)
  const look = useQuery({
    queryKey: ['look', source.url, source.path, chosen?.ref ?? ''],
    queryFn: ({ signal }) => client.apps.look({ ...source, ref: chosen?.ref ?? '', type, port }, { signal }),
    enabled: isRead,
    retry: false,
    // The server caches the build context for an hour.
    staleTime: 30 * 60_000,
    gcTime: 0,
  })
  const found = isRead ? look.data : undefined
  const action = useMemo<ActionInput | null>(() => {
    const version = isGone ? undefined : (built ?? (found && switchable(app, found.commit)))
    if (version !== undefined) return { kind: 'app.switch', app: app.name, image: version.image }
    return found === undefined ? null : deployOf(app, found)
  }, [app, built, found, isGone])
  const actions = useMemo<readonly [ActionInput]>(() => [action ?? unasked], [action])
  const failed = isRead && look.error !== null ? look : offers.error !== null ? offers : null
  const retry = () => {
    if (offers.error !== null) void offers.refetch()
    if (isRead) void look.refetch()
  }
  const choose = (choice: CommitChoice) => {
    setChosen(choice)
    setGone(false)
  }
  const buildAgain = (
    <Button size="xs" variant="default" onClick={() => setGone(true)}>
      Build it again
    </Button>
  )
  return (
    <div className={classes.deployCommit}>
      <p className={classes.faint}>
        Recent commits of <span className={classes.mono}>{placeIn(source)}</span>
      </p>
      <CommitPicker
        app={app}
        offers={offers.data ?? null}
        isLoading={offers.isFetching && offers.data === undefined}
        typed={typed}
        onType={setTyped}
        chosen={chosen}
        onChoose={choose}
        onEnter={() => form.current?.querySelector('form')?.requestSubmit()}
        onEscape={control.close}
      />
      {isRead && look.isFetching && <LoadingRows label={`Reading ${chosen.ref.slice(0, 40)}`} rows={2} />}
      {failed !== null && !failed.isFetching && (
        <Refused error={errorData(failed.error)} url={source.url} onRetry={retry} />
      )}
      {isDemo && chosen !== null && built === undefined && (
        <p className={classes.faint}>
          The demo swarm cannot build images. Choose a commit that is already built.
        </p>
      )}
      <div ref={form}>
        <ActionForm
          // Reset the preview and any error when the commit changes.
          key={`${chosen?.kind} ${chosen?.ref} ${isGone}`}
          connectionId={connectionId}
          actions={actions}
          onClose={control.close}
          confirm="Deploy"
          asked={action !== null}
          afterRefusal={({ code }) => (code === 'image.unresolved' ? buildAgain : null)}
          hasField
        />
      </div>
    </div>
  )
}

/** Returns the commit's built version, unless it is already live or the canary. */
function switchable(app: App, commit: string) {
  const version = builtVersion(app, commit)
  return version === currentVersion(app) || version?.image === app.next?.version.image ? undefined : version
}

interface RefusedProps {
  readonly error: AppErrorData
  readonly url: string
  readonly onRetry: () => void
}

const Refused = ({ error, url, onRetry }: RefusedProps) => (
  <>
    <ErrorNotice error={error} onRetry={onRetry} />
    {error.code === 'git.loginNeeded' && <RepositoryLogin url={url} onSaved={onRetry} />}
  </>
)
