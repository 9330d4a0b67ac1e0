// Lists a stack's revisions, newest first, with buttons to compare them and roll back.
import { useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { Button } from '@mantine/core'
import { Link } from 'react-router'
import type { StackRevision } from '../../../../shared/model/swarm/stack.ts'
import { address } from '../../../api/pageUrls.ts'
import { useClient } from '../../../api/ApiProvider.tsx'
import { useOperations } from '../../../api/clusterHooks.ts'
import { DisabledReason } from '../../../ui/DisabledReason.tsx'
import { EmptyState } from '../../../ui/page/EmptyState.tsx'
import { LoadingRows } from '../../../ui/page/LoadingRows.tsx'
import { LoadError } from '../../../ui/page/Page.tsx'
import { RelativeTime } from '../../../ui/RelativeTime.tsx'
import { SimpleTable } from '../../../ui/table/SimpleTable.tsx'
import { StatusLabel } from '../../../ui/status/StatusLabel.tsx'
import typography from '../../../ui/typography.module.css'
import { revisionsQuery } from '../../stackDrafts/initialStackSource.ts'
import { CompareRevisions } from './CompareRevisions.tsx'
import type { Operation } from '../../../../shared/state/operation.ts'
import { formatRevisionCounts, revisionStatus } from './revisionLabels.ts'
import classes from './History.module.css'

export interface StackHistoryProps {
  readonly connectionId: string
  readonly stack: string
}

/** A secret, config or volume can be used by any stack. */
function mayAddRevision({ target }: Operation, stack: string): boolean {
  if (target.kind === 'service') return target.stack === stack
  return target.kind === 'stack'
    ? target.name === stack
    : ['secret', 'config', 'volume'].includes(target.kind)
}

export function StackHistory({ connectionId, stack }: StackHistoryProps) {
  const client = useClient()
  const query = useQuery(revisionsQuery(client, connectionId, stack))
  const refetch = query.refetch
  // Refetch when a deploy or service update starts or finishes, because either can add or change a revision.
  const deploys = useOperations()
    .filter((each) => each.connectionId === connectionId && mayAddRevision(each, stack))
    .map((each) => `${each.id} ${each.state}`)
    .join()
  useEffect(() => {
    if (deploys !== '') void refetch()
  }, [deploys, refetch])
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
        title="Not deployed with Swarmdeck yet"
        action={
          <Button component={Link} to={address.editStack(connectionId, stack)}>
            Edit {stack}
          </Button>
        }
      >
        Swarmdeck saves the files, plan and outcome of each deploy. This stack was created elsewhere. Edit the
        stack to generate files from its running services.
      </EmptyState>
    )
  }
  return <Revisions connectionId={connectionId} stack={stack} revisions={query.data} />
}

interface RevisionsProps extends StackHistoryProps {
  readonly revisions: readonly StackRevision[]
}

function Revisions({ connectionId, stack, revisions }: RevisionsProps) {
  const newest = revisions[0]
  const [pair, setPair] = useState<{ readonly left: string; readonly right: string } | null>(null)
  return (
    <div className={classes.history}>
      <div className={classes.scroll}>
        <SimpleTable
          label={`Revisions of ${stack}`}
          rows={revisions}
          rowId={(revision) => revision.id}
          rowProps={({ id }) => ({ 'aria-current': pair?.right === id || undefined })}
          columns={[
            { label: 'Revision', isRowHeader: true, width: 80, render: (revision) => revision.number },
            {
              label: 'Outcome',
              render: (revision) => {
                const { status, word } = revisionStatus(revision)
                return <StatusLabel status={status}>{word}</StatusLabel>
              },
            },
            {
              label: 'Changes',
              render: (revision) => (
                <>
                  {formatRevisionCounts(revision)}
                  {revision.detail !== '' && <span className={typography.note}> {revision.detail}</span>}
                </>
              ),
            },
            {
              label: 'Who',
              render: (revision) => (
                <>
                  {revision.who} <span className={typography.note}>{revision.via}</span>
                </>
              ),
            },
            { label: 'When', render: (revision) => <RelativeTime at={revision.at} suffix="ago" /> },
            {
              label: 'Actions',
              hideLabel: true,
              className: classes.actions,
              align: 'right',
              render: (revision, index) => (
                <>
                  <Button
                    variant="default"
                    size="xs"
                    aria-label={`Compare revision ${revision.number}`}
                    onClick={() =>
                      setPair({ left: (revisions[index + 1] ?? revision).id, right: revision.id })
                    }
                  >
                    Compare
                  </Button>
                  <RollBackButton
                    to={address.restoreStack(connectionId, stack, revision.id)}
                    number={revision.number}
                    isLive={revision === newest && revision.outcome === 'converged'}
                  />
                </>
              ),
            },
          ]}
        />
      </div>
      {pair !== null && (
        <CompareRevisions
          connectionId={connectionId}
          stack={stack}
          revisions={revisions}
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
  /**
   * True for the latest revision if its deploy succeeded. Later manual changes to services are not
   * considered.
   */
  readonly isLive: boolean
}

/** Opens the rollback plan. Nothing changes until the user confirms it. */
function RollBackButton({ to, number, isLive: isCurrent }: RollBackButtonProps) {
  return isCurrent ? (
    <DisabledReason reason="This is the current revision. To revert manual changes, redeploy the stack">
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
