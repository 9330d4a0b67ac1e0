// The cluster's problems, followed by one folded line for everything that is not counted.
import { Button } from '@mantine/core'
import { useLocalStorage } from '@mantine/hooks'
import { IconChevronDown, IconChevronRight } from '@tabler/icons-react'
import { useQuery } from '@tanstack/react-query'
import { useEffect, useMemo, useState } from 'react'
import type { SwarmEvent } from '#shared/state/cluster.ts'
import { MINUTE_MS } from '#shared/util/unitSizes.ts'
import { getCapabilities } from '#shared/swarm/capabilities.ts'
import { useClient } from '#api/ApiProvider.tsx'
import type { ClusterSnapshot } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { singlePointsQuery } from '#api/queries.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { useNowSelector } from '#ui/useNow.ts'
import { usePinSuggestion } from '../dataPins/usePinSuggestion.ts'
import { useExposure } from '../exposureReview/useExposure.ts'
import { buildUncountedGroups, toListRow, type ListLine } from '../problems/listRows.ts'
import { ProblemList } from '../problems/ProblemList.tsx'
import { useProblems } from '../problems/useProblems.ts'
import classes from '../problems/Problems.module.css'
import { useDesktop } from '#api/desktop.ts'

export interface ProblemsProps {
  readonly state: ClusterSnapshot
  /** Newest first; null while loading. */
  readonly events: readonly SwarmEvent[] | null
}

export function Problems({ state, events }: ProblemsProps) {
  const { connection, health, nodesById, services, servicesById } = state
  const connectionId = connection.id
  const { rows, muted, error, isLoaded } = useProblems()
  // Tokens that are limited to certain stacks cannot read cluster-wide checks.
  const enabled = connection.stacks === undefined
  const { review, change } = useExposure(enabled)
  const { hasServers, isLocal } = getCapabilities(connection, state.nodes, useDesktop() !== null)
  const points = useQuery({ ...singlePointsQuery(useClient(), connectionId, services.length), enabled })
  const singlePoints = hasServers && !isLocal ? points.data : undefined
  const exposure = review.data?.findings
  const unpinned = usePinSuggestion()
  const [dismissedKinds, setDismissedKinds] = useLocalStorage<string[]>({
    key: `swarmdeck.dismissedSuggestions.${connectionId}`,
    defaultValue: [],
    getInitialValueInEffect: false,
  })
  const now = useNowSelector((at) => at - (at % MINUTE_MS))
  const current = useMemo(() => rows.map((row) => toListRow(row, connectionId)), [rows, connectionId])
  const groups = useMemo(
    () =>
      buildUncountedGroups({
        connectionId,
        cluster: { health, nodesById, servicesById },
        rows: [...rows, ...muted],
        exposure: exposure ?? [],
        singlePoints: singlePoints ?? [],
        unpinned,
        dismissedKinds,
        events: events ?? [],
        now,
      }),
    [
      connectionId,
      health,
      nodesById,
      servicesById,
      rows,
      muted,
      exposure,
      singlePoints,
      unpinned,
      dismissedKinds,
      events,
      now,
    ],
  )
  const seenKey = `swarmdeck.suggestionsSeen.${connectionId}`
  const [wasSeen, setSeen] = useLocalStorage({
    key: seenKey,
    defaultValue: false,
    getInitialValueInEffect: false,
  })
  // On the first visit, “No problems” must not hide an open port or a missing backup.
  const [isOpen, setOpen] = useState(!wasSeen)
  const isShown = isLoaded && isOpen && groups.length > 0
  useEffect(() => {
    if (isShown) setSeen(true)
  }, [isShown, setSeen])
  const dismiss = ({ id, dismissal }: ListLine) => {
    if (dismissal === 'review') change.mutate({ verb: 'dismiss', finding: id })
    else if (dismissal === 'pins') unpinned?.dismiss()
    else setDismissedKinds([...dismissedKinds, id])
  }
  const pointsError = points.data === undefined ? points.error : null
  const canRestore = isOpen && dismissedKinds.length > 0
  const hasMore = groups.length > 0 || pointsError !== null || canRestore
  if (error !== null) return <ErrorNotice error={error} title="Could not load the problems." />
  if (!isLoaded || (rows.length === 0 && !hasMore)) return null
  const Chevron = isOpen ? IconChevronDown : IconChevronRight
  return (
    <section className={classes.panel} aria-label="Problems">
      <ProblemList label="Current problems" rows={current} />
      {hasMore && (
        <div className={classes.fold}>
          <button
            type="button"
            className={classes.toggle}
            aria-expanded={isOpen}
            onClick={() => setOpen(!isOpen)}
          >
            <Chevron size={15} stroke={1.6} aria-hidden />
            {groups[0]?.rows[0]?.status === 'warn' && <StatusGlyph status="warn" size={13} />}
            {groups.map(({ label }) => label).join(' · ') || 'Suggestions'}
          </button>
          {canRestore && (
            <Button size="xs" variant="subtle" onClick={() => setDismissedKinds([])}>
              Restore {dismissedKinds.length} dismissed
            </Button>
          )}
        </div>
      )}
      {change.error !== null && <ErrorNotice error={errorData(change.error)} />}
      {isOpen &&
        groups.map((group) => (
          <ProblemList key={group.id} label={group.label} rows={group.rows} onDismiss={dismiss} />
        ))}
      {isOpen && pointsError !== null && (
        <ErrorNotice
          error={errorData(pointsError)}
          title="Could not check for single points of failure."
          onRetry={() => void points.refetch()}
        />
      )}
    </section>
  )
}
