// Lists the Git commits that were pushed since a stack was deployed. Links to a plan that deploys them.
import { useQuery } from '@tanstack/react-query'
import { Link } from 'react-router'
import { MAX_COMMITS } from '#shared/model/apps/app.ts'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { keys } from '#api/queries.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { formatSource } from '../apps/appDisplay.ts'
import { useDraft } from '../drafts/useDraft.ts'
import { stackDraftKey } from '../stackDrafts/stackDraft.ts'
import classes from './StackPage.module.css'

export interface NewCommitsNoticeProps {
  readonly connectionId: string
  readonly stack: string
}
const MAX_COMMITS_SHOWN = 2

/** Renders nothing if there are no new commits or the stack was not deployed from Git. */
export function NewCommitsNotice({ connectionId, stack }: NewCommitsNoticeProps) {
  const client = useClient()
  const { data } = useQuery({
    queryKey: [...keys.stack(connectionId, stack), 'newCommits'],
    queryFn: ({ signal }) => client.stacks.newCommits({ connectionId, stack }, { signal }),
    staleTime: 15_000,
    refetchInterval: 10 * 60_000,
    retry: false,
  })
  const [{ value: draft }] = useDraft(stackDraftKey(connectionId, stack))
  if (!data || data.commits.length === 0) return null
  const { commits, place } = data
  const subjects = commits.slice(0, MAX_COMMITS_SHOWN).map(({ subject }) => `“${subject}”`)
  const count = `${commits.length === MAX_COMMITS ? 'Over ' : ''}${commits.length}`
  return (
    <div className={classes.drift} role="status" aria-label="New commits">
      <StatusGlyph status="warn" size={14} />
      <span>
        {commits.length === 1 ? '1 new commit' : `${count} new commits`} in {formatSource(place)}:{' '}
        {subjects.join(', ')}
        {commits.length > MAX_COMMITS_SHOWN && ' and more'}.
      </span>
      {draft !== null && draft.isUnedited !== true ? (
        <span>
          The stack’s files have <Link to={address.editStack(connectionId, stack)}>undeployed changes</Link>.
        </span>
      ) : (
        <Link to={address.newestPlan(connectionId, stack)}>See the plan</Link>
      )}
    </div>
  )
}
