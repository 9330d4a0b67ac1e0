// The cluster's problems, followed by one folded line of suggestions. A healthy cluster shows only that line.
import { useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import type { SwarmEvent } from '../../../shared/state/cluster.ts'
import { MINUTE_MS } from '../../../shared/util/unitSizes.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import type { ClusterSnapshot } from '../../api/clusterHooks.ts'
import { errorData } from '../../api/keepStreamOpen.ts'
import { singlePointsQuery } from '../../api/queries.ts'
import { ErrorNotice } from '../../ui/notice/ErrorNotice.tsx'
import { formatPlural } from '../../ui/format.ts'
import { Panel } from '../../ui/page/Panel.tsx'
import { useNowSelector } from '../../ui/useNow.ts'
import { useExposure } from '../exposureReview/useExposure.ts'
import { ProblemList } from './ProblemList.tsx'
import { buildProblemRows, buildSuggestions, type Problem, type ProblemRow } from './problemRows.ts'
import classes from './Overview.module.css'

export interface ProblemsProps {
  readonly state: ClusterSnapshot
  /** Newest first; null while loading. */
  readonly events: readonly SwarmEvent[] | null
  readonly hostProblems: readonly Problem[]
}

export function Problems({ state, events, hostProblems }: ProblemsProps) {
  const { connection, health, nodesById, services, servicesById } = state
  const connectionId = connection.id
  // Tokens that are limited to certain stacks cannot read cluster-wide checks.
  const enabled = connection.stacks === undefined
  const { review, change } = useExposure(enabled)
  const points = useQuery({ ...singlePointsQuery(useClient(), connectionId, services.length), enabled })
  const exposure = review.data?.findings
  const now = useNowSelector((at) => at - (at % MINUTE_MS))
  const rows = useMemo(
    () =>
      buildProblemRows({
        connectionId,
        cluster: { health, nodesById, servicesById },
        exposure: exposure ?? [],
        events: events ?? [],
        hostProblems,
        now,
      }),
    [connectionId, health, nodesById, servicesById, exposure, events, hostProblems, now],
  )
  const suggestions = useMemo(() => {
    const listed = new Set(rows.flatMap(({ id, affected }) => [id, ...affected.map((each) => each.id)]))
    return buildSuggestions(connectionId, health, exposure ?? [], points.data ?? [])
      .filter(({ subject }) => subject?.kind !== 'service' || !listed.has(subject.id))
      .map((each): ProblemRow => ({ id: each.id, status: each.status, problems: [each], affected: [] }))
  }, [connectionId, health, exposure, points.data, rows])
  const [isOpen, setOpen] = useState(false)
  const dismiss = (finding: string) => change.mutate({ verb: 'dismiss', finding })
  const needsAttention = rows.some(({ status }) => status !== 'busy' && status !== 'idle')
  const pointsError = points.data === undefined ? points.error : null
  return (
    <>
      {change.error !== null && <ErrorNotice error={errorData(change.error)} />}
      {rows.length > 0 && (
        <Panel title={needsAttention ? 'Needs attention' : 'No current problems'} flush>
          <ProblemList rows={rows} onDismiss={dismiss} />
        </Panel>
      )}
      {(suggestions.length > 0 || pointsError !== null) && (
        <details
          className={classes.suggestions}
          aria-label="Suggestions"
          open={isOpen}
          onToggle={(event) => setOpen(event.currentTarget.open)}
        >
          <summary>
            {suggestions.length === 0 ? 'Suggestions' : formatPlural(suggestions.length, 'suggestion')}
          </summary>
          {isOpen && pointsError !== null && (
            <ErrorNotice
              error={errorData(pointsError)}
              title="Could not check for single points of failure."
              onRetry={() => void points.refetch()}
            />
          )}
          {isOpen && suggestions.length > 0 && (
            <div className={classes.suggestionList}>
              <ProblemList rows={suggestions} onDismiss={dismiss} />
            </div>
          )}
        </details>
      )}
    </>
  )
}
