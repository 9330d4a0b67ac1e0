// The cluster overview: health, findings, recent failures, task placement and latest events.
import { useCluster } from '../../api/cluster.ts'
import { useEvents } from '../activity/useEvents.ts'
import { FirstSteps } from './FirstSteps.tsx'
import { HealthHeading } from './HealthHeading.tsx'
import { LatestEvents } from './LatestEvents.tsx'
import { NodeMap } from './NodeMap.tsx'
import { NeedsAttention } from './NeedsAttention.tsx'
import { RecentFailures } from './RecentFailures.tsx'
import { SinglePointsOfFailure } from './SinglePointsOfFailure.tsx'
import classes from './Overview.module.css'

/** Large enough to include a day's failures among all the other events. */
const MAX_EVENTS = 200

export function OverviewPage() {
  const state = useCluster()
  const history = useEvents(state.connection.id, MAX_EVENTS)
  return (
    <div className={classes.page}>
      <HealthHeading key={state.connection.id} state={state} />
      <FirstSteps state={state} />
      <div className={classes.columns}>
        <NeedsAttention state={state} />
        <RecentFailures state={state} events={history.events} />
      </div>
      <NodeMap state={state} />
      <div className={classes.columns}>
        <LatestEvents connectionId={state.connection.id} history={history} />
        {state.connection.stacks === undefined && <SinglePointsOfFailure state={state} />}
      </div>
    </div>
  )
}
