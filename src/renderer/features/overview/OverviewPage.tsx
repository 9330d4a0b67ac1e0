// The Overview page shows the cluster's health, problems, nodes and latest events.
import { useCluster } from '../../api/clusterHooks.ts'
import { useEvents } from '../activity/useEvents.ts'
import { FirstSteps } from './FirstSteps.tsx'
import { HealthHeading } from './HealthHeading.tsx'
import { LatestEvents } from './LatestEvents.tsx'
import { NodeMap } from './NodeMap.tsx'
import { Problems } from './Problems.tsx'
import { useHostProblems } from './useHostProblems.ts'
import classes from './Overview.module.css'

/** The list of problems searches these events for recent failures. */
const MAX_EVENTS = 200

export function OverviewPage() {
  const state = useCluster()
  const history = useEvents(state.connection.id, MAX_EVENTS)
  const host = useHostProblems()
  return (
    <div className={classes.page}>
      <HealthHeading key={state.connection.id} state={state} hostProblem={host.headline} />
      <FirstSteps state={state} />
      <Problems state={state} events={history.events} hostProblems={host.problems} />
      <NodeMap state={state} />
      <LatestEvents history={history} />
    </div>
  )
}
