// The cluster overview: health, findings, recent failures, task placement and latest events.
import { useCluster } from '../../api/cluster.ts'
import { useEvents } from '../activity/useEvents.ts'
import { FirstSteps } from './FirstSteps.tsx'
import { HealthHeading } from './HealthHeading.tsx'
import { LatestEvents } from './LatestEvents.tsx'
import { NodeMap } from './NodeMap.tsx'
import { NeedsAttention } from './NeedsAttention.tsx'
import { RecentFailures } from './RecentFailures.tsx'
import { SinglePoints } from './SinglePoints.tsx'
import classes from './Overview.module.css'

/** Large enough to include a day's failures among all the other events. */
const mostEvents = 200

export function OverviewPage() {
  const picture = useCluster()
  const happened = useEvents(picture.connection.id, mostEvents)
  return (
    <div className={classes.page}>
      <HealthHeading key={picture.connection.id} picture={picture} />
      <FirstSteps picture={picture} />
      <div className={classes.columns}>
        <NeedsAttention picture={picture} />
        <RecentFailures picture={picture} events={happened.events} />
      </div>
      <NodeMap picture={picture} />
      <div className={classes.columns}>
        <LatestEvents connectionId={picture.connection.id} happened={happened} />
        {picture.connection.stacks === undefined && <SinglePoints picture={picture} />}
      </div>
    </div>
  )
}
