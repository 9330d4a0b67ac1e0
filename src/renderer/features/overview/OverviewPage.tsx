// The Overview page shows the cluster's problems, stacks, nodes and latest activity.
import { Button } from '@mantine/core'
import { IconTopologyStar3 } from '@tabler/icons-react'
import { Link } from 'react-router'
import { useCluster } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { canOpenPage } from '#api/useStackScope.ts'
import { useEvents } from '../activity/useEvents.ts'
import { FirstSteps } from './FirstSteps.tsx'
import { HealthHeading } from './HealthHeading.tsx'
import { LatestEvents } from './LatestEvents.tsx'
import { NodeMap } from './NodeMap.tsx'
import { Problems } from './Problems.tsx'
import { WorkloadCards } from './WorkloadCards.tsx'
import classes from './Overview.module.css'

/** The list of problems searches these events for recent failures. */
const MAX_EVENTS = 200

export function OverviewPage() {
  const state = useCluster()
  const history = useEvents(state.connection.id, MAX_EVENTS)
  const topology = address.topology(state.connection.id)
  return (
    <div className={classes.page}>
      <div className={classes.head}>
        <HealthHeading state={state} />
        {canOpenPage(state.connection, topology) && (
          <Button
            variant="default"
            component={Link}
            to={topology}
            leftSection={<IconTopologyStar3 size={15} stroke={1.6} aria-hidden />}
          >
            Topology
          </Button>
        )}
      </div>
      <Problems state={state} events={history.events} />
      <FirstSteps state={state} />
      <WorkloadCards key={state.connection.id} state={state} />
      <NodeMap state={state} />
      <LatestEvents history={history} />
    </div>
  )
}
