// The page for editing, planning and deploying a stack's files. Lazy-loaded because it includes the code editor.
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useEffect, useMemo } from 'react'
import { useNavigate, useParams, useSearchParams } from 'react-router'
import type { StackSource } from '../../../../shared/model/stack.ts'
import { address } from '../../../api/addresses.ts'
import { useClient } from '../../../api/ApiProvider.tsx'
import { useConnectionId, useOperations } from '../../../api/cluster.ts'
import { DetailHead } from '../../../ui/DetailHead.tsx'
import { DetailPage } from '../../../ui/DetailPage.tsx'
import { usePlaceInGit } from '../FollowBranch.tsx'
import { NewStackPage, RepositoryForm } from './NewStackPage.tsx'
import { draftKey, isDeployed, isTouched } from './stackDraft.ts'
import { StackWorkbench } from './StackWorkbench.tsx'
import { begin, useDraft } from './useDraft.tsx'
import { startingSourceQuery } from './startingSource.ts'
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
  if (draft === null) {
    return (
      <NewStackPage
        connectionId={connectionId}
        onBegin={(source, name) => setDraft(begin(source, name.toLowerCase().replace(/[^a-z0-9_.-]+/g, '-')))}
      />
    )
  }
  return (
    <StackWorkbench
      connectionId={connectionId}
      stack={null}
      draft={draft}
      starting={null}
      onDraft={setDraft}
      onDiscard={() => discard(address.newStack(connectionId))}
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
  const starting = startingSourceQuery(client, connectionId, stack)
  const answer = useQuery(starting)
  const { data } = answer
  const [search, setSearch] = useSearchParams()
  const operations = useOperations()
  // Once a draft is deployed, start from the latest revision, which has variables that the draft may have lost.
  // Edits that failed to deploy stay in the draft.
  const isRetired = draft !== null && search.get('step') !== 'deploy' && isDeployed(draft, operations)
  useEffect(() => {
    if (!isRetired) return
    setDraft(null)
    void queryClient.resetQueries({ queryKey: starting.queryKey })
  })
  // Memoized because a new object would trigger another check and plan.
  const fresh = useMemo(() => (data === undefined ? null : begin(data.source, stack)), [data, stack])
  const shown = isRetired ? null : (draft ?? fresh)
  const wantsNewest = search.get('files') === 'newest'
  const newest = useQuery({
    queryKey: ['c', connectionId, 'newestFiles', stack],
    queryFn: ({ signal }) => client.stacks.newestFiles({ connectionId, stack }, { signal }),
    enabled: wantsNewest,
    staleTime: 0,
    gcTime: 0,
    refetchOnWindowFocus: false,
    retry: false,
  })
  // The latest commit replaces any local edits. The user can undo this.
  const takeFiles = (source: StackSource) => {
    if (draft !== null && !isRetired && isTouched(draft)) discard(address.editStack(connectionId, stack))
    setDraft({ name: stack, source, begun: '' })
    search.delete('files')
    setSearch(search, { replace: true })
  }
  useEffect(() => {
    if (wantsNewest && newest.data !== undefined) takeFiles(newest.data.source)
    // Run once per response.
    // oxlint-disable-next-line react/exhaustive-deps
  }, [newest.data])
  const place = usePlaceInGit(connectionId, stack)
  const wantsSource = search.get('files') === 'source' && place !== null
  const reading = wantsNewest ? newest : answer
  if (shown === null || wantsNewest || wantsSource) {
    const offersSource = place !== null && (wantsSource || (wantsNewest && newest.error !== null))
    return (
      <DetailPage
        head={<DetailHead crumb={{ label: 'Stacks', to: address.stacks(connectionId) }} title={stack} />}
        loading={wantsSource ? null : `Reading the ${wantsNewest ? 'latest ' : ''}files of ${stack}`}
        errorTitle={`The ${wantsNewest ? 'latest ' : ''}files of ${stack} could not be read.`}
        error={reading.error}
        onRetry={() => void reading.refetch()}
      >
        {offersSource && (
          <div className={classes.beginnings}>
            <RepositoryForm
              title="Change the repository, branch or path"
              verb="Show plan"
              initial={{ url: place.url, ref: place.ref, path: place.path }}
              readFiles={async (from) =>
                (await client.stacks.newestFiles({ connectionId, stack, from })).source
              }
              onRead={takeFiles}
            >
              <p className={classes.quiet}>
                The change takes effect when you deploy the plan. The stack keeps its variables, secrets and
                rules.
              </p>
            </RepositoryForm>
          </div>
        )}
      </DetailPage>
    )
  }
  return (
    <StackWorkbench
      connectionId={connectionId}
      stack={stack}
      draft={shown}
      starting={answer.data ?? null}
      onDraft={setDraft}
      onDiscard={() => {
        discard(address.editStack(connectionId, stack))
        void navigate(address.stack(connectionId, stack))
      }}
    />
  )
}
