// Lists a stack's revisions, newest first, with buttons to compare them and roll back.
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { Button } from '@mantine/core'
import { Link, useSearchParams } from 'react-router'
import { formatCode } from '#shared/compose/builtImages.ts'
import { describeUnavailableFiles, type StackRevision } from '#shared/model/swarm/stack.ts'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { LoadError } from '#ui/page/Page.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { SimpleTable } from '#ui/table/SimpleTable.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import typography from '#ui/typography.module.css'
import { revisionsQuery } from '../../stackDrafts/initialStackSource.ts'
import { CompareRevisions } from './CompareRevisions.tsx'
import { RevisionLog } from './RevisionLog.tsx'
import {
  describeRollback,
  formatRevisionCounts,
  liveStatus,
  revisionStatus,
  viaLabels,
} from './revisionLabels.ts'
import classes from './History.module.css'

export interface StackHistoryProps {
  readonly connectionId: string
  readonly stack: string
}

export function StackHistory({ connectionId, stack }: StackHistoryProps) {
  const client = useClient()
  const query = useQuery(revisionsQuery(client, connectionId, stack))
  if (query.error !== null) {
    return (
      <LoadError
        errorTitle={`The history of ${stack} could not be read.`}
        error={query.error}
        onRetry={() => void query.refetch()}
      />
    )
  }
  if (query.data === undefined) return <LoadingRows label={`Reading the history of ${stack}`} />
  if (query.data.length === 0) {
    return (
      <EmptyState
        title="No revisions yet"
        action={
          <Button variant="default" component={Link} to={address.editStack(connectionId, stack)}>
            Edit {stack}
          </Button>
        }
      >
        Each deploy with Swarmdeck adds a revision with its files, author and outcome. Edit the stack to
        generate files from its running services.
      </EmptyState>
    )
  }
  return <Revisions connectionId={connectionId} stack={stack} revisions={query.data} />
}

const CURRENT_REASON = 'This is the current revision. To revert manual changes, redeploy the stack'
const REMOVED_REASON =
  'Its images were removed from the nodes. To build them again, deploy that version of the project'

interface RevisionsProps extends StackHistoryProps {
  readonly revisions: readonly StackRevision[]
}

function Revisions({ connectionId, stack, revisions }: RevisionsProps) {
  const newest = revisions[0]
  const comparable = revisions.filter(({ filesUnavailable }) => !filesUnavailable)
  const [pair, setPair] = useState<{ readonly left: string; readonly right: string } | null>(null)
  const [search, setSearch] = useSearchParams()
  const logged = pair === null ? revisions.find(({ id }) => id === search.get('log')) : undefined
  const showLog = (log?: string) => {
    setPair(null)
    setSearch(log ? { log } : {}, { replace: true })
  }
  return (
    <div className={classes.history}>
      <div className={`${classes.scroll} ${classes.revisions}`}>
        <SimpleTable
          label={`Revisions of ${stack}`}
          rows={revisions}
          rowId={(revision) => revision.id}
          rowProps={({ id }) => ({ 'aria-current': (pair?.right ?? logged?.id) === id || undefined })}
          columns={[
            { label: 'Revision', isRowHeader: true, width: 80, render: (revision) => revision.number },
            {
              label: 'Outcome',
              render: (revision) => {
                const isPlain = revision.live === 'all' && revision.outcome === 'converged'
                return [!isPlain && revisionStatus(revision), revision.live && liveStatus(revision)].map(
                  (each) =>
                    each && (
                      <div key={each.word}>
                        <StatusLabel status={each.status} strong={isPlain}>
                          {each.word}
                        </StatusLabel>
                      </div>
                    ),
                )
              },
            },
            {
              label: 'Changes',
              className: classes.changes,
              render: (revision) => (
                <>
                  <div className={classes.code} title={revision.commit}>
                    {[describeRollback(revision), formatCode(revision)].filter(Boolean).join(' · ')}
                  </div>
                  {revision.summary ?? formatRevisionCounts(revision)}
                  {revision.detail !== '' && <div className={typography.note}> {revision.detail}</div>}
                </>
              ),
            },
            {
              label: 'Author',
              render: (revision) => (
                <>
                  {revision.author ?? revision.who}{' '}
                  <span className={typography.note}>{viaLabels[revision.via]}</span>
                </>
              ),
            },
            {
              label: 'When',
              width: 100,
              render: (revision) => <RelativeTime at={revision.at} suffix="ago" />,
            },
            {
              label: 'Actions',
              hideLabel: true,
              className: classes.actions,
              align: 'right',
              render: (revision) => {
                const { id, number } = revision
                const unavailable = revision.filesUnavailable ? describeUnavailableFiles(revision) : null
                const previous = comparable.find((each) => each.number < number) ?? revision
                const isCurrent = revision === newest && revision.outcome === 'converged'
                return (
                  <>
                    {revision.hasLog && (
                      <Button
                        variant="default"
                        size="xs"
                        aria-label={`Log of revision ${number}`}
                        onClick={() => showLog(id)}
                      >
                        Log
                      </Button>
                    )}
                    <DisabledReason reason={unavailable}>
                      <Button
                        variant="default"
                        size="xs"
                        aria-label={`Compare revision ${number}`}
                        onClick={() => setPair({ left: previous.id, right: id })}
                      >
                        Compare
                      </Button>
                    </DisabledReason>
                    <RollBackButton
                      to={address.restoreStack(connectionId, stack, id)}
                      number={number}
                      disabledReason={
                        unavailable ??
                        (isCurrent ? CURRENT_REASON : revision.isBuildRemoved ? REMOVED_REASON : null)
                      }
                    />
                  </>
                )
              },
            },
          ]}
        />
      </div>
      {logged && <RevisionLog connectionId={connectionId} revision={logged} onClose={() => showLog()} />}
      {pair !== null && (
        <CompareRevisions
          connectionId={connectionId}
          stack={stack}
          revisions={comparable}
          pair={pair}
          onPair={setPair}
        />
      )}
    </div>
  )
}

interface RollBackButtonProps {
  readonly to: string
  readonly number: number
  readonly disabledReason: string | null
}

/** Opens the rollback plan. Nothing changes until the user confirms it. */
function RollBackButton({ to, number, disabledReason }: RollBackButtonProps) {
  return disabledReason !== null ? (
    <DisabledReason reason={disabledReason}>
      <Button variant="default" size="xs">
        Roll back to {number}…
      </Button>
    </DisabledReason>
  ) : (
    <Button variant="default" size="xs" component={Link} to={to}>
      Roll back to {number}…
    </Button>
  )
}
