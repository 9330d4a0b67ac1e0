// Lists the operations that have run since Swarmdeck started. Each entry has a log, commands and an Undo button.
import { Button } from '@mantine/core'
import { useState } from 'react'
import { Link } from 'react-router'
import { assertNever } from '#shared/errors.ts'
import { wasInterrupted, commandResults, type Operation } from '#shared/state/operation.ts'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnections } from '#api/clusterHooks.ts'
import { CommandLine } from '#ui/CommandLine.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { formatExact } from '#ui/format.ts'
import { LinkedText } from '#ui/LinkedText.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { useActionDialog, useUndoDialog } from '../actions/useActionDialog.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'
import { CommandOutput } from './CommandOutput.tsx'
import { getRetryAction } from './retryAction.ts'
import { OperationSteps } from './OperationSteps.tsx'
import { OperationAdvice } from './OperationAdvice.tsx'
import { OperationProgress } from './OperationProgress.tsx'
import { byRelevance, needsAttention, operationStatus } from './operationStatus.ts'
import classes from './Operations.module.css'
import { HostNotice } from '#ui/notice/HostNotice.tsx'
import { withoutAdvice, withoutShownError } from './repeatedErrors.ts'

export interface OperationListProps {
  readonly operations: readonly Operation[]
  readonly onCleared: () => void
}

export function OperationList({ operations, onCleared }: OperationListProps) {
  const client = useClient()
  const { list } = useConnections()
  const finished = operations.filter((each) => each.state !== 'running')
  const isCurrent = (each: Operation): number => Number(each.state === 'running' || needsAttention(each))
  const sorted = operations.toSorted((a, b) => isCurrent(b) - isCurrent(a) || byRelevance(a, b))
  const clear = async () => {
    await client.actions.clear({ operationIds: finished.map((each) => each.id) })
    if (finished.length === operations.length) onCleared()
  }
  return (
    <div className={classes.panel}>
      <div className={classes.panelHead}>
        <h2>Operations</h2>
        <span className={classes.faint}>{operations.length}</span>
        <Button
          variant="subtle"
          size="xs"
          disabled={finished.length === 0}
          onClick={() => void clear().catch(notifyError)}
        >
          Clear finished
        </Button>
      </div>
      <HostNotice subject="operations" inset />
      <ul className={classes.list}>
        {sorted.map((operation) => (
          <OperationRow
            key={operation.id}
            operation={operation}
            cluster={
              list?.find((each) => each.connection.id === operation.connectionId)?.connection.name ?? null
            }
          />
        ))}
      </ul>
    </div>
  )
}

interface OperationRowProps {
  readonly operation: Operation
  /** The name of the cluster. Null if the cluster has been removed from Swarmdeck. */
  readonly cluster: string | null
}

function OperationRow({ operation, cluster }: OperationRowProps) {
  const client = useClient()
  const act = useActionDialog(operation.connectionId, operation.host && operation.id)
  const openUndo = useUndoDialog(operation)
  const isSuperseded = operation.supersededBy !== undefined
  const hasFailure = operation.error !== null || operation.evidence !== undefined
  const [isOpen, setOpen] = useState((hasFailure && !isSuperseded) || hasStepsToShow(operation))
  const { status, word } = operationStatus(operation)
  const { undo, commands } = operation
  const error = isOpen && !wasInterrupted(operation) ? operation.error : null
  const shown = error?.message ?? operation.detail
  const detail = error?.message.includes(operation.detail) ? '' : withoutAdvice(operation.detail, operation)
  const log = operation.log.flatMap(({ at, text }) => {
    const rest = hasFailed(operation) ? withoutShownError(text, shown) : withoutAdvice(text, operation)
    return rest === '' ? [] : { at, text: rest }
  })
  const isRunning = operation.state === 'running'
  const retryAction = isSuperseded ? null : getRetryAction(operation)
  const retryLabel = operation.state === 'failed' ? 'Try again' : 'Continue'
  const isStop = operation.ending === 'stop'
  const [isStopping, setStopping] = useState(false)
  const stopOrDetach = () => {
    if (isStop) setStopping(true)
    client.actions.detach({ operationId: operation.id }).catch((error: unknown) => {
      setStopping(false)
      notifyError(error)
    })
  }
  return (
    <li className={classes.row}>
      <div className={classes.rowLine}>
        <StatusGlyph status={isSuperseded && status !== 'ok' ? 'idle' : status} size={15} label={word} />
        <div className={classes.rowWords}>
          <span className={classes.rowTitle}>
            {cluster === null ? (
              operation.title
            ) : (
              <Link to={targetAddress(operation)}>{operation.title}</Link>
            )}
          </span>{' '}
          <span className={classes.faint}>
            {cluster === null ? '' : `${cluster} · `}
            {operation.host !== undefined && `on ${operation.host} · `}
            <RelativeTime at={operation.startedAt} suffix="ago" />
          </span>
          <div className={classes.rowDetail}>
            {isRunning ? operation.detail : `${word}${detail === '' ? '' : `: ${detail}`}`}
          </div>
          {cluster !== null && <OperationAdvice operation={operation} />}
        </div>
        <OperationProgress operation={operation} />
        <Button
          variant="subtle"
          color="gray"
          size="xs"
          aria-expanded={isOpen}
          onClick={() => setOpen(!isOpen)}
        >
          {isOpen ? 'Hide log' : 'Log'}
        </Button>
        {retryAction !== null && cluster !== null && (
          <Button
            variant="default"
            size="xs"
            aria-label={`${retryLabel}: ${operation.title}`}
            onClick={() => act(retryAction)}
          >
            {retryLabel}…
          </Button>
        )}
        {undo !== null && cluster !== null && !isRunning && (
          <Button variant="default" size="xs" aria-label={`Undo: ${operation.title}`} onClick={openUndo}>
            Undo…
          </Button>
        )}
        {isRunning && (
          <Button
            variant="default"
            size="xs"
            disabled={isStopping}
            {...(isStop ? { 'aria-label': `Stop: ${operation.title}` } : {})}
            onClick={stopOrDetach}
          >
            {isStop ? (isStopping ? 'Stopping' : 'Stop') : 'Stop watching'}
          </Button>
        )}
      </div>
      {isOpen && (
        <div className={classes.log}>
          {error !== null && <ErrorNotice error={error} />}
          <OperationSteps operation={operation} shown={shown} />
          <CommandOutput results={commandResults(operation)} />
          <ol className={classes.lines}>
            {log.map((line, index) => (
              <li key={`${line.at}${index}`}>
                <time dateTime={line.at} title={formatExact(line.at)}>
                  {formatTime(line.at)}
                </time>
                <span>
                  <LinkedText text={line.text} />
                </span>
              </li>
            ))}
          </ol>
          <CommandLine commands={commands} />
          {isRunning && operation.action.kind !== 'service.exec' && (
            <span className={classes.faint}>
              {isStop
                ? 'If you stop this operation, Swarmdeck will skip the remaining steps and revert temporary changes.'
                : 'If you stop watching this operation, the change will continue in the cluster.'}
            </span>
          )}
        </div>
      )}
    </li>
  )
}

const hasFailed = ({ state }: Operation): boolean => ['failed', 'paused', 'rolledBack'].includes(state)

/** A running multi-step operation starts expanded, because its steps are more informative than its summary. */
const hasStepsToShow = ({ state, steps }: Operation): boolean => state === 'running' && steps.length > 1

function targetAddress({ connectionId, target, action }: Operation): string {
  // These operations open the setup page, which shows each server's progress and then links to the cluster.
  if (action.kind === 'swarm.addMachines' || action.kind === 'swarm.removeMachines')
    return address.setup(action.setup)
  if (action.kind === 'swarm.rotateCa' || action.kind === 'swarm.settings')
    return address.clusterAdvanced(connectionId)
  switch (target.kind) {
    case 'node':
      return target.id === null ? address.nodes(connectionId) : address.node(connectionId, target.id)
    case 'cluster':
      return address.cluster(connectionId)
    case 'service':
      return address.service(connectionId, target.name)
    case 'stack':
      return address.stack(connectionId, target.name)
    case 'secret':
    case 'config':
      return address.secrets(connectionId)
    case 'network':
      return address.networks(connectionId)
    case 'volume':
      return address.storage(connectionId)
    case 'image':
    case 'project':
      return address.stacks(connectionId)
    default:
      return assertNever(target.kind)
  }
}

const formatTime = (iso: string): string =>
  new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' }).format(new Date(iso))
