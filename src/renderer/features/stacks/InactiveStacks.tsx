// Lists stacks that are not running but can be deployed: the draft of a new stack, and removed stacks.
import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { Link } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { RebuildButton } from '../backups/clusterRebuild/RebuildButton.tsx'
import { useDraft } from '../drafts/useDraft.ts'
import { stackDraftKey } from '../stackDrafts/stackDraft.ts'
import classes from './StacksPage.module.css'

export interface InactiveStacksProps {
  readonly connectionId: string
  /** The names of the running stacks. When they change, the list of removed stacks is fetched again. */
  readonly runningStacks: readonly string[]
}
const MAX_STACKS_SHOWN = 3

export function InactiveStacks({ connectionId, runningStacks }: InactiveStacksProps) {
  const client = useClient()
  const [showsAll, setShowsAll] = useState(false)
  const { data = [] } = useQuery({
    queryKey: ['c', connectionId, 'removedStacks', runningStacks.join()],
    queryFn: ({ signal }) => client.stacks.removed({ connectionId }, { signal }),
    retry: false,
  })
  const removedStacks = data.filter(({ stack }) => !runningStacks.includes(stack))
  const [{ value: draft }] = useDraft(stackDraftKey(connectionId, null))
  if (draft === null && removedStacks.length === 0) return null
  const visibleStacks = showsAll ? removedStacks : removedStacks.slice(0, MAX_STACKS_SHOWN)
  return (
    <div className={classes.aside}>
      <Panel title="Not running" count={removedStacks.length + (draft === null ? 0 : 1)} flush>
        <ul className={classes.list}>
          {draft !== null && (
            <li>
              <Link className="quiet" to={address.stackDraft(connectionId)}>
                <b>{draft.name || 'New stack'}</b>
              </Link>
              <span>Draft, not deployed yet</span>
              <Button component={Link} size="xs" variant="default" to={address.stackDraft(connectionId)}>
                Continue
              </Button>
            </li>
          )}
          {visibleStacks.map(({ stack, number, at, who }) => (
            <li key={stack}>
              <b>{stack}</b>
              <span>
                Removed · last deployed <RelativeTime at={at} suffix="ago" /> by {who}, as revision {number}
              </span>
              <Button
                component={Link}
                size="xs"
                variant="subtle"
                to={address.stackHistory(connectionId, stack)}
              >
                History
              </Button>
              <RebuildButton size="xs" variant="subtle" preset={{ stack }}>
                Restore from a backup…
              </RebuildButton>
              <Button
                component={Link}
                size="xs"
                variant="default"
                aria-label={`Review and deploy ${stack}`}
                to={address.deployPlan(connectionId, stack)}
              >
                Review and deploy
              </Button>
            </li>
          ))}
        </ul>
        {visibleStacks.length < removedStacks.length && (
          <Button size="xs" variant="subtle" onClick={() => setShowsAll(true)}>
            Show all {removedStacks.length} removed stacks
          </Button>
        )}
      </Panel>
    </div>
  )
}
