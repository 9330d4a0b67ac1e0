// The page for editing, planning and deploying a stack's files. Lazy-loaded because it includes the code editor.
import { Button } from '@mantine/core'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useEffect, useMemo, useState } from 'react'
import { Link, Navigate, useLocation, useNavigate, useParams, useSearchParams } from 'react-router'
import { describeUnavailableFiles, type GitLocation, type StackRevision } from '#shared/model/swarm/stack.ts'
import { isBeforeTurn } from '#shared/state/deployTurn.ts'
import type { Operation } from '#shared/state/operation.ts'
import { address } from '#api/pageUrls.ts'
import { useApi, useClient } from '#api/ApiProvider.tsx'
import { useConnectionId, useOperations } from '#api/clusterHooks.ts'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'
import { DetailHeader } from '#ui/page/DetailHeader.tsx'
import { DetailBody, DetailPage } from '#ui/page/DetailPage.tsx'
import { LoadError } from '#ui/page/Page.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { describeDraftStorage, DraftNotice } from '../../drafts/DraftNotice.tsx'
import { useGitOrigin } from '../GitAutoDeployControls.tsx'
import { useFollowRevisions } from '../useFollowRevisions.ts'
import { AppInsteadNotice } from './AppInsteadNotice.tsx'
import { MergeConflictsForm, type ConflictChoices } from './MergeConflictsForm.tsx'
import { RepositoryForm } from './RepositoryForm.tsx'
import { SkippedFlagsNotice } from './SkippedFlagsNotice.tsx'
import { useDraft } from '../../drafts/useDraft.ts'
import { replaceDraft } from '../../drafts/replaceDraft.tsx'
import { isSameSource, stackDraftKey, startDraft, type StackDraft } from '../../stackDrafts/stackDraft.ts'
import { StackEditorSteps } from './StackEditorSteps.tsx'
import { startingSourceQuery } from '../../stackDrafts/initialStackSource.ts'
import { readOrigin } from '../../stackDrafts/readOrigin.ts'
import { hasFileEdits } from '../../stackDrafts/translateDraft.ts'
import classes from './Editor.module.css'

export function StackEditorPage() {
  const { stack } = useParams()
  const connectionId = useConnectionId()
  return stack === undefined ? (
    <NewStack key={connectionId} connectionId={connectionId} />
  ) : (
    <ExistingStack key={`${connectionId}/${stack}`} connectionId={connectionId} stack={stack} />
  )
}

function NewStack({ connectionId }: { readonly connectionId: string }) {
  const { drafts } = useApi()
  const navigate = useNavigate()
  const [state, draft] = useDraft(stackDraftKey(connectionId, null))
  const [isDeploying, setDeploying] = useState(false)
  const { value } = state
  const showDraft = () => void navigate(address.stackDraft(connectionId))
  if (!state.isLoaded) return <LoadingRows label="Reading your draft" rows={8} />
  // A deploy moves the draft away and opens its own page, which a redirect would interrupt.
  if (value === null) return isDeploying ? null : <Navigate to={address.deploy(connectionId)} replace />
  /** From now on the stack exists, so its draft moves to its name. */
  const moveDraft = async (deployed: StackDraft, operation: string) => {
    const name = deployed.name.trim()
    setDeploying(true)
    await startDraft(
      drafts.open(stackDraftKey(connectionId, name)),
      // A conversion cannot be translated again, because its Compose project no longer runs.
      {
        name,
        source: deployed.source,
        translation: deployed.project ? undefined : deployed.translation,
        domains: deployed.domains,
      },
      () => void navigate(address.editStack(connectionId, name)),
      operation,
    )
    if (draft.get().value?.source === deployed.source) draft.replace(null)
  }
  const discard = () => replaceDraft(draft, null, showDraft)
  return (
    <StackEditorSteps
      connectionId={connectionId}
      stack={null}
      draft={value}
      starting={null}
      isChanged
      blockedReason={null}
      status={describeDraftStorage(state)}
      notice={
        <>
          <AppInsteadNotice connectionId={connectionId} source={value.source} />
          <SkippedFlagsNotice
            flags={value.skippedFlags}
            onDismiss={() => draft.save({ ...value, skippedFlags: undefined })}
          />
          <DraftNotice state={state} draft={draft} isRestored={state.isRestored} onDiscard={discard} />
        </>
      }
      onDraft={(next) => draft.save({ ...next, isUnedited: false })}
      onDiscard={discard}
      onDeploy={(operation) => void moveDraft(value, operation)}
    />
  )
}

interface ExistingStackProps {
  readonly connectionId: string
  readonly stack: string
}

function ExistingStack({ connectionId, stack }: ExistingStackProps) {
  const client = useClient()
  const navigate = useNavigate()
  const [state, draft] = useDraft(stackDraftKey(connectionId, stack))
  const { value } = state
  const [search, setSearch] = useSearchParams()
  useFollowRevisions(connectionId, stack)
  const phase = getDeployPhase(useOperations().find(({ id }) => id === state.operation))
  // Read the files again before a plan, because generated files change without a new revision.
  const sourceQuery = useQuery({
    ...startingSourceQuery(client, connectionId, stack, [search.get('step'), state.operation, phase]),
    placeholderData: keepPreviousData,
  })
  const starting = sourceQuery.data ?? null
  const version = sourceQuery.isPlaceholderData ? undefined : starting?.version
  useEffect(() => {
    if (value === null || value.base !== undefined || version === undefined || phase === 'waiting') return
    // The newest revision comes from this draft only if its deploy started.
    const base = phase === 'notStarted' ? (value.baseBeforeDeploy ?? version) : version
    draft.save({ ...value, base }, state.operation)
  }, [draft, value, version, phase, state.operation])
  // Files that were only fetched for a plan are not worth keeping.
  useEffect(
    () => () => {
      const { isUnedited, hasChoices } = draft.get().value ?? {}
      if (isUnedited && !hasChoices) draft.replace(null)
    },
    [draft],
  )
  // Memoized by version, because a new source object would trigger validation and planning again.
  const initialDraft = useMemo(
    () => (starting === null ? null : { name: stack, source: starting.source, base: starting.version }),
    // oxlint-disable-next-line react/exhaustive-deps
    [starting?.version, stack],
  )
  const currentDraft: StackDraft | null = state.isLoaded ? (value ?? initialDraft) : null
  // A revision has the domains, and they may have changed since. Traefik's setup may still need the email.
  const domains = value?.domains && (starting?.revision ? { ...value.domains, rows: [] } : value.domains)
  const isOutdated = value?.base !== undefined && starting !== null && value.base !== starting.version
  const showDraft = () => void navigate(address.editStack(connectionId, stack))
  // `read` stays in the address, so that Back and Forward read the files again if their draft is gone.
  const wanted = search.get('files') ?? (state.isLoaded && value === null ? search.get('read') : null)
  const wantsProject = wanted === 'project'
  const wantsNewest = wantsProject || wanted === 'newest'
  const [merge, setMerge] = useState<{ from?: GitLocation; choices?: ConflictChoices }>({})
  const locationKey = useLocation().key
  const latestFilesQuery = useQuery({
    // The key includes the location, so that each visit reads the files again.
    queryKey: ['c', connectionId, 'newestFiles', stack, merge, locationKey],
    queryFn: ({ signal }): ReturnType<typeof readOrigin> => {
      if (!wantsProject) return client.stacks.newestFiles({ connectionId, stack, ...merge }, { signal })
      const request = {
        connectionId,
        stack,
        draft: value,
        showsChoices: !search.has('step'),
        resolutions: merge.choices,
      }
      return readOrigin(client, request, signal)
    },
    enabled: wantsNewest && state.isLoaded,
    staleTime: 0,
    gcTime: 0,
    refetchOnWindowFocus: false,
    retry: false,
  })
  const losesEdits = (read: Pick<StackDraft, 'source'> | null | undefined): boolean => {
    if (!read || value === null || value.isUnedited) return false
    if (starting !== null && isSameSource(value.source, starting.source)) return false
    // `readOrigin` keeps the choices and variables.
    return !wantsProject || isOutdated || hasFileEdits(value, [read.source, starting?.source])
  }
  // Replaces the draft with the latest files from Git, the template or the project's folder.
  const replaceFiles = async (read: Pick<StackDraft, 'source' | 'translation'> | null) => {
    const next = read && {
      name: stack,
      source: read.source,
      translation: read.translation,
      domains,
      isUnedited: true,
      hasChoices:
        merge.choices !== undefined ||
        (wantsProject && value !== null && (value.hasChoices ?? !value.isUnedited)),
    }
    if (next && losesEdits(read)) await startDraft(draft, next, showDraft)
    else if (next) draft.replace(next)
    if (next && wanted !== null) search.set('read', wanted)
    else search.delete('read')
    setMerge({})
    search.delete('files')
    setSearch(search, { replace: true })
  }
  const conflicts = (wantsNewest && latestFilesQuery.data?.conflicts) || []
  const hasConflicts = conflicts.some(({ id }) => merge.choices?.[id] === undefined)
  const asksToDiscard = wantsNewest && !hasConflicts && losesEdits(latestFilesQuery.data)
  useEffect(() => {
    if (wantsNewest && latestFilesQuery.data !== undefined && !hasConflicts && !asksToDiscard)
      // oxlint-disable-next-line react/set-state-in-effect -- applies the result of a query
      void replaceFiles(latestFilesQuery.data)
    // Run this effect only when newly fetched files arrive, or the deployed files show that nothing is lost.
    // oxlint-disable-next-line react/exhaustive-deps
  }, [latestFilesQuery.data, asksToDiscard])
  const gitOrigin = useGitOrigin(connectionId, stack)
  const wantsSource = search.get('files') === 'source' && gitOrigin !== null
  const activeQuery = wantsNewest ? latestFilesQuery : sourceQuery
  if (currentDraft === null || wantsNewest || wantsSource) {
    const offersSource =
      gitOrigin !== null && (wantsSource || (wantsNewest && latestFilesQuery.error !== null))
    return (
      <DetailPage
        head={<DetailHeader crumb={{ label: 'Stacks', to: address.stacks(connectionId) }} title={stack} />}
        loading={
          wantsSource || hasConflicts || asksToDiscard || activeQuery.error !== null
            ? null
            : `Reading the ${wantsNewest ? 'latest ' : ''}files of ${stack}`
        }
      >
        <LoadError
          errorTitle={`The ${wantsNewest ? 'latest ' : ''}files of ${stack} could not be read.`}
          error={activeQuery.error}
          onRetry={() => void activeQuery.refetch()}
          action={
            wantsProject &&
            starting?.revision && (
              <Button component={Link} to="?step=plan" size="xs" variant="default">
                Use the saved files
              </Button>
            )
          }
        />
        {asksToDiscard && !sourceQuery.isPending && (
          <DetailBody>
            <AttentionNotice
              tone="warn"
              title={`${stack} has undeployed changes`}
              actions={
                <>
                  <Button size="xs" variant="default" onClick={showDraft}>
                    Open my draft
                  </Button>
                  <Button
                    size="xs"
                    variant="default"
                    onClick={() => void replaceFiles(latestFilesQuery.data ?? null)}
                  >
                    Discard and continue
                  </Button>
                </>
              }
            >
              The latest files would replace your draft. To keep your changes, deploy the draft first.
            </AttentionNotice>
          </DetailBody>
        )}
        {hasConflicts && (
          <DetailBody>
            <MergeConflictsForm
              conflicts={conflicts}
              origin={latestFilesQuery.data?.source.template === undefined ? 'repository' : 'template'}
              onResolve={(choices) => setMerge({ ...merge, choices })}
            />
          </DetailBody>
        )}
        {offersSource && (
          <div className={classes.repository}>
            <RepositoryForm
              title="Change the repository, branch or path"
              submitLabel="Review and deploy"
              initial={{ url: gitOrigin.url, ref: gitOrigin.ref, path: gitOrigin.path }}
              onSubmit={async (from) => {
                const latest = await client.stacks.newestFiles({ connectionId, stack, from })
                if (latest.conflicts.length === 0 && !losesEdits(latest)) return replaceFiles(latest)
                setMerge({ from })
                search.set('files', 'newest')
                setSearch(search, { replace: true })
              }}
            >
              <p className={classes.quiet}>
                The change takes effect when you deploy the plan. The stack keeps its variables, secrets and
                automation rules.
              </p>
            </RepositoryForm>
          </div>
        )}
      </DetailPage>
    )
  }
  return (
    <StackEditorSteps
      connectionId={connectionId}
      stack={stack}
      draft={domains ? { ...currentDraft, domains } : currentDraft}
      starting={starting}
      isChanged={value !== null}
      blockedReason={
        isOutdated
          ? 'Keep or discard your draft first'
          : sourceQuery.isFetching
            ? 'Checking for a newer revision'
            : sourceQuery.isRefetchError
              ? 'The newest revision could not be read. Open the plan again'
              : null
      }
      status={describeDraftStorage(state)}
      notice={
        isOutdated ? (
          <OutdatedDraftNotice
            stack={stack}
            revision={starting.unavailable ?? starting.revision}
            onKeep={() => draft.save({ ...value, base: starting.version })}
            onDiscard={() => replaceDraft(draft, null, showDraft)}
          />
        ) : (
          <>
            {starting?.unavailable !== undefined && (
              <div className={classes.banner} role="status">
                <span>
                  {describeUnavailableFiles(starting.unavailable)}
                  {value === null && ' This file was generated from the running stack.'}
                </span>
              </div>
            )}
            <DraftNotice state={state} draft={draft} isRestored={state.isRestored} />
          </>
        )
      }
      onDraft={(next) =>
        draft.save(
          starting !== null && next.translation === undefined && isSameSource(next.source, starting.source)
            ? null
            : { ...next, isUnedited: false },
        )
      }
      onDiscard={() => {
        replaceDraft(draft, null, showDraft)
        void navigate(address.stack(connectionId, stack))
      }}
      onDeploy={(operation) => {
        // Edits that the user made after clicking Deploy must outlive the deploy.
        if (value !== null && draft.get().value?.source === value.source)
          draft.replace(
            {
              name: stack,
              source: value.source,
              translation: value.translation,
              domains,
              isUnedited: value.isUnedited,
              hasChoices: value.translation !== undefined || value.hasChoices,
              baseBeforeDeploy: value.base,
            },
            operation,
          )
      }}
    />
  )
}

function getDeployPhase(deploy: Operation | undefined): 'waiting' | 'notStarted' | 'started' {
  if (deploy?.state === 'running')
    return deploy.steps.length === 0 || isBeforeTurn(deploy) ? 'waiting' : 'started'
  return deploy !== undefined && isBeforeTurn(deploy) ? 'notStarted' : 'started'
}

interface OutdatedDraftNoticeProps {
  readonly stack: string
  readonly revision: StackRevision | null
  readonly onKeep: () => void
  readonly onDiscard: () => void
}

function OutdatedDraftNotice({ stack, revision, onKeep, onDiscard }: OutdatedDraftNoticeProps) {
  return (
    <div className={classes.attention}>
      <AttentionNotice
        tone="warn"
        title={`${stack} changed after you started this draft`}
        actions={
          <>
            <Button size="xs" variant="default" onClick={onDiscard}>
              Discard draft
            </Button>
            <Button size="xs" variant="default" onClick={onKeep}>
              Keep my draft
            </Button>
          </>
        }
      >
        Deploying the draft would undo{' '}
        {revision === null
          ? 'those changes'
          : `the changes up to revision ${revision.number} by ${revision.author ?? revision.who}`}
        . To see the differences, choose Compare in the editor.
      </AttentionNotice>
    </div>
  )
}
