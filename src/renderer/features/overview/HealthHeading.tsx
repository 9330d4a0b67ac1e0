// The number of problems at the top of Overview, followed by the state of the managers and tasks.
import { Button } from '@mantine/core'
import type { ClusterHealth } from '#shared/state/cluster.ts'
import { formatProblemCount } from '#shared/state/problem.ts'
import type { ClusterSnapshot } from '#api/clusterHooks.ts'
import { formatExact, formatPlural } from '#ui/format.ts'
import { MuteMenu } from '../problems/MuteMenu.tsx'
import { useProblems } from '../problems/useProblems.ts'
import classes from '../problems/Problems.module.css'

export function HealthHeading({ state }: { readonly state: ClusterSnapshot }) {
  const { connection, health, services, live, asOf } = state
  const { rows, count, isLoaded } = useProblems()
  const running = services.reduce((sum, each) => sum + each.running, 0)
  return (
    <div className={classes.heading}>
      <h1>
        {/* Mark stale data, so that it is not mistaken for the current state. */}
        {!live && asOf !== null && `As of ${formatExact(asOf)}: `}
        {isLoaded && health !== null ? formatProblemCount(count) : connection.name}
      </h1>
      {health !== null && (
        <p>
          {describeManagers(health.quorum)} · {formatPlural(running, 'task')} running
          {connection.stacks !== undefined && ' in your stacks'}
        </p>
      )}
      {count > 0 && (
        <MuteMenu ids={rows.map(({ id }) => id)}>
          <Button size="xs" variant="subtle" flex="none">
            Mute all…
          </Button>
        </MuteMenu>
      )}
    </div>
  )
}

function describeManagers({ managers, reachable, needed }: ClusterHealth['quorum']): string {
  const all = formatPlural(managers, 'manager')
  if (managers <= 1) return all
  const spare = reachable - needed
  const tolerance = spare < 0 ? 'no quorum' : `${['none', 'one', 'two', 'three'][spare] ?? spare} may fail`
  return `${reachable < managers ? `${reachable} of ${all} reachable` : all}, ${tolerance}`
}
