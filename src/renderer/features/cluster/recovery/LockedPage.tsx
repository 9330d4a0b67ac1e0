// Shown for a locked manager. The user can enter the key, use the saved key or leave the swarm.
import { useState } from 'react'
import { useSwarmOperations } from '#api/useSwarmDetails.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { LeaveButton } from './LeaveButton.tsx'
import type { ProblemPageProps } from './NoSwarmPage.tsx'
import classes from './Recovery.module.css'
import { ProblemLayout } from './ProblemLayout.tsx'
import { UnlockForm } from './UnlockForm.tsx'

export function LockedPage({ connection, onRefresh }: ProblemPageProps) {
  const running = useSwarmOperations(connection.id).find(
    ({ state, action }) =>
      state === 'running' && (action.kind === 'swarm.unlock' || action.kind === 'swarm.backup'),
  )
  // An operation that was already running has restarted Docker, and has the key.
  const [restartingId] = useState(running?.id)
  if (running !== undefined && running.id === restartingId)
    return (
      <ProblemLayout
        connection={connection}
        status="hold"
        title={`Unlocking ${connection.name}`}
        description="Docker has restarted, and Swarmdeck is unlocking the manager."
        onRefresh={onRefresh}
      >
        <p className={classes.description}>{running.detail}</p>
      </ProblemLayout>
    )
  return (
    <ProblemLayout
      connection={connection}
      status="hold"
      title={`The swarm on ${connection.name} is locked`}
      description="Docker restarted with autolock on. Until you enter the unlock key, this manager cannot rejoin the swarm or run tasks."
      onRefresh={onRefresh}
    >
      <Panel title="Unlock all managers">
        <UnlockForm connectionId={connection.id} onAccepted={onRefresh} />
      </Panel>
      <Panel title="If you lost the key">
        <div className={classes.form}>
          <p className={classes.description}>
            Get the key from any unlocked manager of this swarm: run “docker swarm unlock-key” or open its
            Cluster page. If all managers are locked, the swarm state cannot be recovered without the key.
            Restoring a backup also requires the key that was valid when the backup was made. If you cannot
            find the key, leave the swarm and start over.
          </p>
          <div className={classes.row}>
            <LeaveButton force />
          </div>
        </div>
      </Panel>
    </ProblemLayout>
  )
}
