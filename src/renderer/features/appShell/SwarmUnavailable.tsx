// Shown if Docker responds, but the node is a worker, is not in a swarm, is locked or has lost quorum.
import { Button } from '@mantine/core'
import type { AppErrorData } from '#shared/errors.ts'
import type { Connection } from '#shared/model/connection.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import typography from '#ui/typography.module.css'
import { useConnectionDialogs } from '../connections/connectionDialogsContext.ts'
import { LockedPage } from '../cluster/recovery/LockedPage.tsx'
import { NoSwarmPage } from '../cluster/recovery/NoSwarmPage.tsx'
import { RecoveryView } from '../cluster/recovery/RecoveryView.tsx'
import { ConnectedToWorkerPage } from '../cluster/recovery/ConnectedToWorkerPage.tsx'
import classes from './Frame.module.css'

export interface ClusterProblemProps {
  readonly problem: AppErrorData
  readonly connection: Connection
  readonly onRetry: () => void
}

export function SwarmUnavailable({ problem, connection, onRetry }: ClusterProblemProps) {
  const page = { connection, onRefresh: onRetry }
  switch (problem.code) {
    case 'swarm.none':
      return <NoSwarmPage {...page} />
    case 'swarm.notManager':
      return <ConnectedToWorkerPage {...page} />
    case 'swarm.locked':
      return <LockedPage {...page} />
    case 'swarm.noQuorum':
      return <RecoveryView {...page} />
    case 'swarm.stateDamaged':
      return <RecoveryView {...page} problem={problem} />
    // This generic error can mean that Docker cannot start swarm mode on a manager. The user may then need to
    // restore the swarm, so show the recovery view.
    case 'engine.failed':
      return <RecoveryView {...page} problem={problem} />
    default:
      return <OtherProblem problem={problem} connection={connection} onRetry={onRetry} />
  }
}

function OtherProblem({ problem, connection, onRetry }: ClusterProblemProps) {
  const dialogs = useConnectionDialogs()
  return (
    <div className={classes.centre}>
      <div className={classes.notice}>
        <h1 className={typography.visuallyHidden}>{connection.name}</h1>
        <ErrorNotice
          error={problem}
          title={`${connection.name} cannot be shown.`}
          onRetry={onRetry}
          retryLabel="Retry"
          action={
            connection.demo ? undefined : (
              <Button size="xs" variant="default" onClick={() => dialogs.edit(connection)}>
                Edit connection…
              </Button>
            )
          }
        />
      </div>
    </div>
  )
}
