// The tray at the bottom of every page shows running and recently finished operations.
// The user can expand the tray to see all operations.
// Operations are stored in the main process, so they survive navigation and reloads.
import { ActionIcon, Anchor, Button, Tooltip } from '@mantine/core'
import { useDisclosure } from '@mantine/hooks'
import { IconChevronDown, IconChevronUp, IconX } from '@tabler/icons-react'
import { wasInterrupted, type Operation } from '#shared/state/operation.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnections, useOperations } from '#api/clusterHooks.ts'
import { formatSeconds } from '#ui/format.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import typography from '#ui/typography.module.css'
import { useNow } from '#ui/useNow.ts'
import { useUndoDialog } from '../actions/useActionDialog.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'
import { OperationList } from './OperationList.tsx'
import { OperationProgress } from './OperationProgress.tsx'
import {
  selectTrayOperations,
  operationStatus,
  formatCurrentStep,
  getDeployedUrl,
  getElapsedSeconds,
} from './operationStatus.ts'
import classes from './Operations.module.css'

export interface OperationsTrayProps {
  /** The open cluster, or null on a page that belongs to no cluster. */
  readonly connectionId: string | null
}

export function OperationsTray({ connectionId }: OperationsTrayProps) {
  const { list } = useConnections()
  const connections = new Map(list?.map(({ connection }) => [connection.id, connection]))
  const operations = useOperations().filter(
    (each) =>
      each.connectionId === connectionId ||
      (list !== null && connections.get(each.connectionId)?.demo !== true),
  )
  const getOtherCluster = (each: Operation): string | undefined =>
    each.connectionId === connectionId ? undefined : connections.get(each.connectionId)?.name
  // The tray rerenders every second, so do not mount it if there are no operations.
  return operations.length === 0 ? null : <Tray operations={operations} getOtherCluster={getOtherCluster} />
}

interface TrayProps {
  readonly operations: readonly Operation[]
  readonly getOtherCluster: (operation: Operation) => string | undefined
}

function Tray({ operations, getOtherCluster }: TrayProps) {
  const [isOpen, { toggle, open, close }] = useDisclosure(false)
  const now = useNow()
  const trayOperations = selectTrayOperations(operations, now)
  const finishedCount = operations.filter((each) => each.state !== 'running').length
  return (
    <section className={classes.tray} aria-label="Operations">
      {isOpen && <OperationList operations={operations} onCleared={close} />}
      <div className={classes.strip}>
        <div className={classes.live} role="status">
          <ul className={classes.items}>
            {trayOperations.map((operation) => (
              <StripItem
                key={operation.id}
                operation={operation}
                cluster={getOtherCluster(operation)}
                now={now}
                isCollapsed={!isOpen}
                onOpen={open}
              />
            ))}
          </ul>
        </div>
        {finishedCount > 0 && <span className={classes.faint}>{finishedCount} finished</span>}
        <Tooltip label={isOpen ? 'Collapse' : 'All operations'}>
          <ActionIcon
            size="xs"
            aria-label={isOpen ? 'Collapse operations' : 'Show all operations'}
            aria-expanded={isOpen}
            onClick={toggle}
          >
            {isOpen ? (
              <IconChevronDown size={16} stroke={1.8} aria-hidden />
            ) : (
              <IconChevronUp size={16} stroke={1.8} aria-hidden />
            )}
          </ActionIcon>
        </Tooltip>
      </div>
    </section>
  )
}

interface StripItemProps {
  readonly operation: Operation
  /** The name of the operation's cluster, unless that cluster is open. */
  readonly cluster: string | undefined
  readonly now: number
  /**
   * Only the collapsed tray shows the "Open" link and the "Undo" button. The expanded list has its own
   * controls.
   */
  readonly isCollapsed: boolean
  /** Expands the list, which shows the error details. */
  readonly onOpen: () => void
}

function StripItem({ operation, cluster, now, isCollapsed, onOpen }: StripItemProps) {
  const client = useClient()
  const openUndo = useUndoDialog(operation)
  const { id, title, state, detail, undo } = operation
  const deployedUrl = getDeployedUrl(operation)
  const { status, word } = operationStatus(operation)
  const isRunning = state === 'running'
  const step = formatCurrentStep(operation)
  // To prevent accidental clicks, a multi-step operation can be stopped only from the expanded list.
  const canDismiss = !isRunning || operation.ending === 'detach'
  const label = isRunning ? 'Stop watching; the change will continue in the cluster' : 'Clear'
  const dismiss = () =>
    (isRunning
      ? client.actions.detach({ operationId: id })
      : client.actions.clear({ operationIds: [id] })
    ).catch(notifyError)
  return (
    <li className={classes.item} data-state={state}>
      <button type="button" className={classes.open} title={detail} onClick={onOpen}>
        <StatusGlyph status={status} size={14} label={word} />
        {cluster !== undefined && <span className={classes.cluster}>{cluster}</span>}
        <span className={classes.title}>{title}</span>
        {operation.host !== undefined && <span className={classes.faint}>on {operation.host}</span>}
        <OperationProgress operation={operation} />
        {step !== null && <span className={typography.muted}>{step}</span>}
        {!isRunning && <span className={typography.muted}>{word.toLowerCase()}</span>}
        {!wasInterrupted(operation) && (
          <span className={classes.faint} aria-live="off">
            {formatSeconds(getElapsedSeconds(operation, now))}
          </span>
        )}
      </button>
      {isCollapsed && deployedUrl !== null && (
        <Anchor href={deployedUrl} target="_blank" rel="noreferrer">
          Open {new URL(deployedUrl).host}
        </Anchor>
      )}
      {isCollapsed && !isRunning && undo !== null && (
        <Button variant="default" size="xs" aria-label={`Undo: ${title}`} onClick={openUndo}>
          Undo…
        </Button>
      )}
      {canDismiss && (
        <Tooltip label={label}>
          <ActionIcon size="xs" aria-label={`${label}: ${title}`} onClick={() => void dismiss()}>
            <IconX size={13} stroke={1.8} aria-hidden />
          </ActionIcon>
        </Tooltip>
      )}
    </li>
  )
}
