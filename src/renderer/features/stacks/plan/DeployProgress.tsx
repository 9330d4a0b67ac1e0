// Shows the steps of a running or finished deploy and the current state of the stack's services.
import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { Link } from 'react-router'
import { z } from 'zod'
import type { AppErrorData } from '#shared/errors.ts'
import { isBeforeTurn } from '#shared/state/deployTurn.ts'
import { findRevisionBeforeFailure } from '#shared/state/failedRevision.ts'
import type { Operation } from '#shared/state/operation.ts'
import { newObjectName } from '#shared/model/swarm/stack.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { address } from '#api/pageUrls.ts'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { CommandLine } from '#ui/CommandLine.tsx'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { LinkedText } from '#ui/LinkedText.tsx'
import { ObjectName } from '#ui/ObjectName.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { ReplicaBar } from '#ui/status/ReplicaBar.tsx'
import { SimpleTable } from '#ui/table/SimpleTable.tsx'
import { serviceStatus } from '#ui/status/status.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import typography from '#ui/typography.module.css'
import { OperationAdvice } from '../../operations/OperationAdvice.tsx'
import { OperationProgress } from '../../operations/OperationProgress.tsx'
import { operationStatus } from '../../operations/operationStatus.ts'
import { OperationSteps } from '../../operations/OperationSteps.tsx'
import { withoutShownError } from '../../operations/repeatedErrors.ts'
import { LogText } from '../../apps/BuildLogPanel.tsx'
import { serviceReason } from '../../services/serviceColumns.tsx'
import { revisionsQuery } from '../../stackDrafts/initialStackSource.ts'
import { FirstVisitNotice } from '../templates/FirstVisitNotice.tsx'
import { RenameInFileButton, type EditableFiles } from './RenameInFileButton.tsx'
import classes from './Plan.module.css'
import { Evidence } from '#ui/notice/Evidence.tsx'
import { useStopOperation } from '../../operations/useStopOperation.ts'
import { ActionButton } from '../../actions/ActionButton.tsx'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'

export interface DeployProgressProps {
  readonly connectionId: string
  readonly stack: string
  /** Null if the user cleared the operation or it was lost when Swarmdeck restarted. */
  readonly operation: Operation | null
  readonly files: EditableFiles
  readonly onEdit: () => void
  readonly onPlanAgain: () => void
}

export function DeployProgress(props: DeployProgressProps) {
  const { connectionId, stack, operation, files, onEdit, onPlanAgain } = props
  if (operation === null) {
    return (
      <EmptyState
        title="This deploy’s progress is no longer available"
        action={
          <Button component={Link} to={address.stack(connectionId, stack)}>
            Open {stack}
          </Button>
        }
      >
        Swarmdeck has restarted, or the deploy was cleared from the list of operations. See the stack’s
        history for the outcome.
      </EmptyState>
    )
  }
  const { status, word } = operationStatus(operation)
  const detail = operation.error?.message.includes(operation.detail) ? '' : operation.detail
  const { links } = operation
  return (
    <>
      <div className={classes.outcome} role="status" data-state={operation.state}>
        <StatusGlyph status={status} size={16} label={word} />
        <span>{describeOutcome(stack, operation)}</span>
        <OperationProgress operation={operation} />
        <span>
          {detail}
          {detail === '' ? '' : ' · '}
          <RelativeTime at={operation.endedAt ?? operation.startedAt} suffix="ago" />
        </span>
      </div>
      <FirstVisitNotice connectionId={connectionId} stack={stack} />
      <div className={classes.progress}>
        {operation.undo?.kind === 'compose.restore' &&
          !['running', 'converged'].includes(operation.state) && (
            <div className={classes.wide}>
              <AttentionNotice
                tone="warn"
                title={`${operation.undo.project} may be offline`}
                actions={
                  <ActionButton size="xs" action={operation.undo}>
                    Return to Compose…
                  </ActionButton>
                }
              >
                Its volumes and files were kept. Fix the stack and deploy again, or go back.
              </AttentionNotice>
            </div>
          )}
        <Panel
          title="Steps"
          count={operation.steps.length}
          action={operation.state === 'running' && <StopButton operation={operation} />}
        >
          {operation.error !== null && <Failure error={operation.error} files={files} />}
          <OperationSteps operation={operation} shown={operation.error?.message ?? detail} />
          <Evidence text={operation.evidence} />
          <OperationAdvice operation={operation} />
          {operation.steps.length === 0 && <span className={typography.faint}>Starting…</span>}
          {operation.state === 'converged' && links !== undefined && (
            <p className={classes.open}>
              <LinkedText text={links} />
            </p>
          )}
        </Panel>
        <StackServices connectionId={connectionId} stack={stack} />
        {operation.steps.some(({ facts }) => facts?.isBuild) && (
          <div className={classes.wide}>
            <Panel title="Output">
              <LogText fromEnd lines={toLogLines(operation)} />
            </Panel>
          </div>
        )}
      </div>
      <footer className={classes.foot} data-end>
        <div className={classes.footRow}>
          <div className={classes.command}>
            <CommandLine commands={operation.commands} />
          </div>
          <Button variant="default" size="md" onClick={onEdit}>
            Edit files
          </Button>
          {operation.state !== 'running' && operation.state !== 'converged' && (
            <>
              {operation.version && <RollBackButton stack={stack} operation={operation} />}
              <Button variant="default" size="md" onClick={onPlanAgain}>
                Review and deploy
              </Button>
            </>
          )}
          <Button size="md" component={Link} to={address.stack(connectionId, stack)}>
            Open {stack}
          </Button>
        </div>
      </footer>
    </>
  )
}

const toLogLines = ({ log, startedAt, error }: Operation) =>
  log.flatMap((line) => {
    const text = withoutShownError(line.text, error?.message ?? '')
    return text === '' ? [] : { at: (Date.parse(line.at) - Date.parse(startedAt)) / 1000, text }
  })

const renameDetails = z.object({ newName: newObjectName })

interface FailureProps {
  readonly error: AppErrorData
  readonly files: EditableFiles
}

/**
 * Shows the deploy error. If the deploy failed because a secret's value changed, offers to rename the secret.
 * The plan cannot detect such a change in advance, because Docker never reveals secret values.
 */
function Failure({ error, files }: FailureProps) {
  const details = renameDetails.safeParse(error.details)
  return (
    <ErrorNotice
      error={error}
      action={details.success && <RenameInFileButton files={files} newName={details.data.newName} />}
    />
  )
}

const outcomes: Readonly<Record<Operation['state'], (stack: string) => string>> = {
  running: (stack) => `${stack} is being deployed.`,
  converged: (stack) => `${stack} is deployed.`,
  rolledBack: (stack) => `${stack} was partially deployed: an update was rolled back.`,
  paused: (stack) => `${stack} was partially deployed: an update is paused and needs your decision.`,
  failed: (stack) => `${stack} was not deployed as planned.`,
  superseded: (stack) => `A newer change to ${stack} superseded this deploy.`,
  detached: (stack) =>
    `Swarmdeck stopped monitoring the deploy of ${stack}. The deploy continues in the cluster.`,
  stopped: (stack) => `The deploy of ${stack} was stopped. The remaining steps were skipped.`,
}

function describeOutcome(stack: string, operation: Operation): string {
  if (!isBeforeTurn(operation)) return outcomes[operation.state](stack)
  if (operation.state !== 'running') return 'This deploy did not start.'
  const isBuilding = operation.steps.some(({ state, facts }) => state === 'running' && facts?.isBuild)
  return isBuilding ? 'The images are being prepared.' : 'This deploy is queued.'
}

/** Opens the rollback's plan, unless the stack has a newer revision or Docker has rolled everything back. */
function RollBackButton({ stack, operation }: { readonly stack: string; readonly operation: Operation }) {
  const { connectionId, version, state } = operation
  const revisions = useQuery(revisionsQuery(useClient(), connectionId, stack)).data ?? []
  const target = revisions[0]?.id === version ? findRevisionBeforeFailure(revisions) : undefined
  if (target === undefined || (state === 'rolledBack' && target.live === 'all')) return null
  return (
    <Button
      variant="default"
      size="md"
      component={Link}
      to={address.restoreStack(connectionId, stack, target.id)}
    >
      Roll back to {target.number}…
    </Button>
  )
}

function StopButton({ operation }: { readonly operation: Operation }) {
  const { isStopping, stop } = useStopOperation(operation.id)
  return (
    <Button variant="default" size="xs" loading={isStopping} onClick={stop}>
      {operation.ending === 'stop' ? 'Stop the deploy' : 'Stop watching'}
    </Button>
  )
}

function StackServices({ connectionId, stack }: { readonly connectionId: string; readonly stack: string }) {
  const services = useClusterSelect((state) => state.services)
  const stackServices = services.filter((service) => service.stack === stack)
  return (
    <Panel title="Services" count={stackServices.length} flush>
      <SimpleTable
        label={`Services of ${stack}`}
        rows={stackServices}
        rowId={(service) => service.id}
        columns={[
          {
            render: (service) => {
              const { status, word } = serviceStatus(service)
              return <StatusLabel status={status}>{word}</StatusLabel>
            },
          },
          {
            render: (service) => (
              <>
                <Link to={address.service(connectionId, service.name)}>
                  <ObjectName name={service.name} stack={stack} />
                </Link>
                <div className={classes.why}>{serviceReason(connectionId, service)?.text}</div>
              </>
            ),
          },
          {
            render: (service) => (
              <ReplicaBar running={service.running} desired={service.desired} noun="tasks" />
            ),
          },
        ]}
      />
    </Panel>
  )
}
