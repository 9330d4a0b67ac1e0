// Shows the recovery steps in order, each with its commands and action button.
import { Button } from '@mantine/core'
import { useNavigate } from 'react-router'
import { assertNever } from '#shared/errors.ts'
import type { Connection } from '#shared/model/connection.ts'
import type { Operation } from '#shared/state/operation.ts'
import type { ManagerDiagnosis, Recovery } from '#shared/model/swarm/swarm.ts'
import { address } from '#api/pageUrls.ts'
import { CommandLine } from '#ui/CommandLine.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import { useActionDialog } from '../../actions/useActionDialog.tsx'
import { useBlockedWithoutSwarm } from '../../actions/useDisabledReason.ts'
import { useStartSetup } from '../../setup/useStartSetup.ts'
import { RecoveryActionForm } from '../RecoveryActionForm.tsx'
import { RestoreDialog } from '../RestoreDialog.tsx'
import { useSwarmOperations } from '#api/useSwarmDetails.ts'
import { LeaveButton } from './LeaveButton.tsx'
import { ConnectToManagerButton } from './ManagerList.tsx'
import classes from './Recovery.module.css'
import { UnlockButton } from './UnlockButton.tsx'
import { useRecoveryInProgress } from './useRecoveryInProgress.ts'
import stepClasses from '#ui/NumberedSteps.module.css'

export interface RecoveryStepsProps {
  readonly connection: Connection
  readonly recovery: Recovery
}
type Step = Recovery['steps'][number]

export function RecoverySteps({ connection, recovery }: RecoveryStepsProps) {
  const { steps, managers } = recovery
  if (steps.length === 0) return null
  return (
    <Panel title="Recovery steps" flush>
      <ol className={stepClasses.steps}>
        {steps.map((step, index) => (
          <li
            key={`${index} ${step.kind}${step.title}`}
            className={stepClasses.step}
            data-last-resort={step.kind === 'force' || step.kind === 'rebuild' || undefined}
          >
            <div className={stepClasses.stepText}>
              <h3>{step.title}</h3>
              <p>{step.detail}</p>
              <CommandLine commands={step.commands} label={`Commands for: ${step.title}`} />
            </div>
            <StepButton connection={connection} step={step} manager={managers[step.manager ?? -1]} />
          </li>
        ))}
      </ol>
    </Panel>
  )
}

interface StepButtonProps {
  readonly connection: Connection
  readonly step: Step
  readonly manager: Recovery['managers'][number] | undefined
}

function StepButton({ connection, step, manager }: StepButtonProps) {
  const blocked = useBlockedWithoutSwarm()
  const recoveryInProgress = useRecoveryInProgress(connection.id)
  const setup = useStartSetup()
  const navigate = useNavigate()
  const force = () =>
    openDialog('Force a new cluster', (control) => (
      <ForceNewClusterForm
        connectionId={connection.id}
        control={control}
        // Open the recovery page, which explains what to do with the other nodes.
        onAccepted={() => void navigate(address.recovery(connection.id))}
      />
    ))
  switch (step.kind) {
    case 'start':
      return manager === undefined || manager.state === 'connected' ? null : (
        <div className={stepClasses.stepButtons}>
          <StartDockerButton connection={connection} manager={manager} />
          <ConnectToManagerButton connection={connection} manager={manager} />
        </div>
      )
    case 'unlock':
      return <UnlockButton connectionId={connection.id} />
    case 'reach':
      return manager === undefined || manager.state === 'connected' ? null : (
        <ConnectToManagerButton connection={connection} manager={manager} />
      )
    case 'restore':
      return (
        <DisabledReason reason={blocked ?? recoveryInProgress}>
          <Button
            variant="default"
            onClick={() =>
              openDialog(
                'Restore the Raft state',
                (control) => <RestoreDialog connectionId={connection.id} control={control} />,
                560,
              )
            }
          >
            Restore Raft state…
          </Button>
        </DisabledReason>
      )
    case 'force':
      return (
        <DisabledReason reason={blocked ?? recoveryInProgress}>
          <Button variant="default" color="red" onClick={force}>
            Force a new cluster…
          </Button>
        </DisabledReason>
      )
    case 'rebuild':
      return <LeaveButton force />
    case 'rejoin':
      // Servers cannot be added through a manager that has dropped out.
      if (step.manager === 0 && manager?.state === 'damaged') return <LeaveButton force />
      return (
        <DisabledReason reason={blocked}>
          <Button variant="default" loading={setup.busy} onClick={() => void setup.start(connection.id)}>
            Add servers…
          </Button>
        </DisabledReason>
      )
    case 'done':
      return null
    default:
      return assertNever(step.kind)
  }
}

interface ForceNewClusterFormProps {
  readonly connectionId: string
  readonly control: DialogControl
  readonly onAccepted: () => void
}

const forceNew = { kind: 'swarm.forceNew' }

function ForceNewClusterForm({ connectionId, control, onAccepted }: ForceNewClusterFormProps) {
  return (
    <RecoveryActionForm
      connectionId={connectionId}
      base={forceNew}
      control={control}
      confirm="Force new cluster"
      defaultAddress=""
      keyNote="Needed only if autolock is on. Leave empty to use the saved key."
      onAccepted={() => {
        control.close()
        onAccepted()
      }}
    />
  )
}

// Starts or restarts Docker on a manager, and shows the result of the last attempt.

interface StartDockerButtonProps {
  readonly connection: Connection
  readonly manager: ManagerDiagnosis
}

/** Renders nothing in the demo, or if the manager's node ID is unknown. */
function StartDockerButton({ connection, manager }: StartDockerButtonProps) {
  const blocked = useBlockedWithoutSwarm()
  const act = useActionDialog(connection.id)
  const { nodeId, name, address } = manager
  const lastAttempt = useSwarmOperations(connection.id).find(
    ({ action }) => action.kind === 'swarm.startEngine' && action.node === nodeId,
  )
  if (connection.demo || nodeId === '') return null
  const restart = manager.state === 'partDown'
  const isStarting = lastAttempt?.state === 'running'
  const outcome = lastAttempt === undefined ? null : outcomeOf(lastAttempt)
  return (
    <>
      <DisabledReason reason={blocked ?? (isStarting ? 'Docker is starting' : null)}>
        <Button
          variant="default"
          size="xs"
          loading={isStarting}
          onClick={() =>
            act({
              kind: 'swarm.startEngine',
              node: nodeId,
              name: name || address,
              ...(restart ? { restart } : {}),
            })
          }
        >
          {restart ? 'Restart Docker…' : 'Start Docker…'}
        </Button>
      </DisabledReason>
      {outcome !== null && (
        <p className={classes.outcome} role="status">
          {outcome}
        </p>
      )}
    </>
  )
}

const outcomeOf = ({ state, detail, error }: Operation): string =>
  state === 'failed' ? (error?.message ?? detail) : detail
