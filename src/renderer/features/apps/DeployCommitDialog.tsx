// A dialog that deploys a specific commit. If an image was already built from the commit, that image is
// reused. Otherwise, a new image is built.
import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useMemo, useRef } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import type { AppErrorData } from '#shared/errors.ts'
import type { App } from '#shared/model/apps/app.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import { ActionForm } from '../actions/ActionForm.tsx'
import classes from './Apps.module.css'
import { findBuiltVersion, currentVersion, formatSource } from './appDisplay.ts'
import { CommitPicker, type CommitChoice } from './CommitPicker.tsx'
import { GitCredentialsForm } from './GitCredentialsForm.tsx'
import { toDeployAction } from './useApps.ts'

export interface DeployCommitProps {
  readonly connectionId: string
  readonly app: App
  /** The demo swarm cannot build images, so it can deploy only commits that are already built. */
  readonly isDemo: boolean
}

export const openDeployCommit = (props: DeployCommitProps): void =>
  openDialog(
    `Deploy a commit of ${props.app.name}`,
    (control) => <DeployCommitDialog {...props} control={control} />,
    680,
  )

interface CommitValues {
  readonly query: string
  readonly selection: CommitChoice | null
  /** True if the commit was built before, but its image has since been removed. */
  readonly isImageMissing: boolean
}

function DeployCommitDialog({
  connectionId,
  app,
  isDemo,
  control,
}: DeployCommitProps & { readonly control: DialogControl }) {
  const client = useClient()
  const { source, type, port } = app
  const form = useFormState<CommitValues>({ initial: { query: '', selection: null, isImageMissing: false } })
  const { query, selection, isImageMissing } = form.values
  const formContainer = useRef<HTMLDivElement>(null)
  const suggestions = useQuery({
    queryKey: ['offers', connectionId, app.name],
    queryFn: ({ signal }) => client.apps.offers({ connectionId, app: app.name }, { signal }),
    retry: false,
  })
  const builtVersion = selection?.commit ? findSwitchableVersion(app, selection.commit.commit) : undefined
  const needsInspection = selection !== null && !isDemo && (builtVersion === undefined || isImageMissing)
  const inspection = useQuery({
    queryKey: ['look', source.url, source.path, selection?.ref ?? ''],
    queryFn: ({ signal }) =>
      client.apps.look({ ...source, ref: selection?.ref ?? '', type, port }, { signal }),
    enabled: needsInspection,
    retry: false,
    // Keep this under one hour. After that, the backend discards the build context that the result refers to.
    staleTime: 30 * 60_000,
    gcTime: 0,
  })
  const inspectionResult = needsInspection ? inspection.data : undefined
  const action = useMemo<ActionInput | null>(() => {
    const version = isImageMissing
      ? undefined
      : (builtVersion ?? (inspectionResult && findSwitchableVersion(app, inspectionResult.commit)))
    if (version !== undefined) return { kind: 'app.switch', app: app.name, image: version.image }
    return inspectionResult === undefined ? null : toDeployAction(app, inspectionResult)
  }, [app, builtVersion, inspectionResult, isImageMissing])
  const actions = useMemo(() => (action === null ? [] : [action]), [action])
  const failedQuery =
    needsInspection && inspection.error !== null
      ? inspection
      : suggestions.error !== null
        ? suggestions
        : null
  const retry = () => {
    if (suggestions.error !== null) void suggestions.refetch()
    if (needsInspection) void inspection.refetch()
  }
  const rebuildButton = (
    <Button size="xs" variant="default" onClick={() => form.set({ isImageMissing: true })}>
      Build it again
    </Button>
  )
  return (
    <div className={classes.deployCommit}>
      <p className={classes.faint}>
        Recent commits of <span className={classes.mono}>{formatSource(source)}</span>
      </p>
      <CommitPicker
        app={app}
        offers={suggestions.data ?? null}
        isLoading={suggestions.isFetching && suggestions.data === undefined}
        query={query}
        onQueryChange={form.field('query').onChange}
        chosen={selection}
        onChoose={(choice) => form.set({ selection: choice, isImageMissing: false })}
        onEnter={() => formContainer.current?.querySelector('form')?.requestSubmit()}
        onEscape={control.close}
      />
      {needsInspection && inspection.isFetching && (
        <LoadingRows label={`Reading ${selection.ref.slice(0, 40)}`} rows={2} />
      )}
      {failedQuery !== null && !failedQuery.isFetching && (
        <RepositoryError error={errorData(failedQuery.error)} url={source.url} onRetry={retry} />
      )}
      {isDemo && selection !== null && builtVersion === undefined && (
        <p className={classes.faint}>
          The demo swarm cannot build images. Choose a commit that is already built.
        </p>
      )}
      <div ref={formContainer}>
        <ActionForm
          // Reset the preview and any error when the commit changes.
          key={`${selection?.kind} ${selection?.ref} ${isImageMissing}`}
          connectionId={connectionId}
          actions={actions}
          onClose={control.close}
          confirm="Deploy"
          afterError={({ code }) => (code === 'image.unresolved' ? rebuildButton : null)}
          hasField
        />
      </div>
    </div>
  )
}

/**
 * Finds the app version that was built from the commit, so that the app can switch to it. Returns undefined
 * if there is no such version, or if it is already the current version or the canary.
 */
function findSwitchableVersion(app: App, commit: string) {
  const version = findBuiltVersion(app, commit)
  return version === currentVersion(app) || version?.image === app.next?.version.image ? undefined : version
}

interface RepositoryErrorProps {
  readonly error: AppErrorData
  readonly url: string
  readonly onRetry: () => void
}

const RepositoryError = ({ error, url, onRetry }: RepositoryErrorProps) => (
  <>
    <ErrorNotice error={error} onRetry={onRetry} />
    {error.code === 'git.loginNeeded' && <GitCredentialsForm url={url} onSaved={onRetry} />}
  </>
)
