// The page for editing, planning and deploying a stack's files. Lazy-loaded because it includes the code editor.
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useEffect, useMemo, useState } from 'react'
import { useNavigate, useParams, useSearchParams } from 'react-router'
import type { GitLocation, StackSource } from '../../../../shared/model/stack.ts'
import { address } from '../../../api/pageUrls.ts'
import { useClient } from '../../../api/ApiProvider.tsx'
import { useConnectionId, useOperations } from '../../../api/clusterHooks.ts'
import { DetailHeader } from '../../../ui/DetailHeader.tsx'
import { DetailBody, DetailPage } from '../../../ui/DetailPage.tsx'
import { useGitOrigin } from '../GitAutoDeployControls.tsx'
import { MergeConflictsForm, type ConflictChoices } from './MergeConflictsForm.tsx'
import { NewStackPage, RepositoryForm } from './NewStackPage.tsx'
import { draftKey, isDeployed, isDirty } from '../../stackDrafts/stackDraft.ts'
import { StackEditorSteps } from './StackEditorSteps.tsx'
import { createDraft, useDraft } from './useDraft.tsx'
import { startingSourceQuery } from '../../stackDrafts/initialStackSource.ts'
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
  const key = draftKey(connectionId, null)
  const { draft, setDraft, discard } = useDraft(key)
  const [search, setSearch] = useSearchParams()
  if (draft === null || !search.has('step')) {
    return (
      <NewStackPage
        connectionId={connectionId}
        draftName={draft?.name ?? null}
        onStart={(source, name) => {
          if (draft !== null && isDirty(draft)) discard(address.stackDraft(connectionId))
          setDraft(createDraft(source, name.toLowerCase().replace(/[^a-z0-9_.-]+/g, '-')))
          setSearch({ step: 'edit' }, { replace: true })
        }}
      />
    )
  }
  return (
    <StackEditorSteps
      connectionId={connectionId}
      stack={null}
      draft={draft}
      starting={null}
      onDraft={setDraft}
      onDiscard={() => discard(address.stackDraft(connectionId))}
    />
  )
}

interface ExistingStackProps {
  readonly connectionId: string
  readonly stack: string
}

function ExistingStack({ connectionId, stack }: ExistingStackProps) {
  const client = useClient()
  const queryClient = useQueryClient()
  const navigate = useNavigate()
  const key = draftKey(connectionId, stack)
  const { draft, setDraft, discard } = useDraft(key)
  const sourceQueryOptions = startingSourceQuery(client, connectionId, stack)
  const sourceQuery = useQuery(sourceQueryOptions)
  const { data } = sourceQuery
  const [search, setSearch] = useSearchParams()
  const operations = useOperations()
  // After a deploy, drop the draft and load the new revision, which has all secret variables. The draft lacks
  // them if it was restored from session storage.
  const isDraftDeployed = draft !== null && search.get('step') !== 'deploy' && isDeployed(draft, operations)
  useEffect(() => {
    if (!isDraftDeployed) return
    setDraft(null)
    void queryClient.resetQueries({ queryKey: sourceQueryOptions.queryKey })
  })
  // Memoized, because a new draft object would trigger validation and planning again.
  const initialDraft = useMemo(
    () => (data === undefined ? null : createDraft(data.source, stack)),
    [data, stack],
  )
  const currentDraft = isDraftDeployed ? null : (draft ?? initialDraft)
  const wantsNewest = search.get('files') === 'newest'
  const [merge, setMerge] = useState<{ from?: GitLocation; choices?: ConflictChoices }>({})
  const latestFilesQuery = useQuery({
    queryKey: ['c', connectionId, 'newestFiles', stack, merge],
    queryFn: ({ signal }) => client.stacks.newestFiles({ connectionId, stack, ...merge }, { signal }),
    enabled: wantsNewest,
    staleTime: 0,
    gcTime: 0,
    refetchOnWindowFocus: false,
    retry: false,
  })
  // Replaces the draft with the latest files from Git or the template. If the draft has edits, `discard`
  // shows an Undo button that restores the edits.
  const replaceFiles = (source: StackSource) => {
    if (draft !== null && !isDraftDeployed && isDirty(draft)) discard(address.editStack(connectionId, stack))
    setDraft({ name: stack, source, begun: '' })
    setMerge({})
    search.delete('files')
    setSearch(search, { replace: true })
  }
  const conflicts = (wantsNewest && latestFilesQuery.data?.conflicts) || []
  const hasConflicts = conflicts.some(({ id }) => merge.choices?.[id] === undefined)
  useEffect(() => {
    if (wantsNewest && latestFilesQuery.data !== undefined && !hasConflicts)
      replaceFiles(latestFilesQuery.data.source)
    // Run this effect only when newly fetched files arrive.
    // oxlint-disable-next-line react/exhaustive-deps
  }, [latestFilesQuery.data])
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
          wantsSource || hasConflicts ? null : `Reading the ${wantsNewest ? 'latest ' : ''}files of ${stack}`
        }
        errorTitle={`The ${wantsNewest ? 'latest ' : ''}files of ${stack} could not be read.`}
        error={activeQuery.error}
        onRetry={() => void activeQuery.refetch()}
      >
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
          <div className={classes.sources}>
            <RepositoryForm
              title="Change the repository, branch or path"
              submitLabel="Show plan"
              initial={{ url: gitOrigin.url, ref: gitOrigin.ref, path: gitOrigin.path }}
              onSubmit={async (from) => {
                const latest = await client.stacks.newestFiles({ connectionId, stack, from })
                if (latest.conflicts.length === 0) return replaceFiles(latest.source)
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
      draft={currentDraft}
      starting={sourceQuery.data ?? null}
      onDraft={setDraft}
      onDiscard={() => {
        discard(address.editStack(connectionId, stack))
        void navigate(address.stack(connectionId, stack))
      }}
    />
  )
}
