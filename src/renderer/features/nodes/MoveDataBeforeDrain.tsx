// Before a node is drained, offers to move the services that store data on it to another node. Also shows the
// progress of each move.
import { Button, Group, Stack } from '@mantine/core'
import type { Operation } from '../../../shared/state/operation.ts'
import { hasMovableData, type Service } from '../../../shared/model/swarm/service.ts'
import { nodeOf, useClusterSnapshots, useOperations } from '../../api/clusterHooks.ts'
import { ErrorNotice } from '../../ui/notice/ErrorNotice.tsx'
import { StatusGlyph } from '../../ui/status/StatusGlyph.tsx'
import { operationStatus } from '../operations/operationStatus.ts'

interface Moves {
  /** The services that have local volumes or host folders on the nodes. */
  readonly services: readonly Service[]
  readonly operations: readonly Operation[]
  readonly isRunning: boolean
}

/** @param started the moves that the user started from the drain dialog */
export function useDrainMoves(
  connectionId: string,
  nodes: readonly string[],
  started: readonly Operation[],
): Moves {
  const state = useClusterSnapshots().find(({ connection }) => connection.id === connectionId)
  const all = useOperations()
  const tasks = nodes.flatMap((node) => state?.tasksByNode.get(nodeOf(state, node)?.id ?? '') ?? [])
  const serviceIds = new Set(tasks.flatMap((task) => (task.desiredState === 'running' ? task.serviceId : [])))
  const operations = all.filter(
    (each) =>
      started.some(({ id }) => id === each.id) ||
      (each.action.kind === 'service.move' &&
        each.state === 'running' &&
        serviceIds.has(each.target.id ?? '')),
  )
  return {
    services: [...serviceIds].flatMap((id) => state?.servicesById.get(id) ?? []).filter(hasMovableData),
    operations,
    isRunning: operations.some((each) => each.state === 'running'),
  }
}

interface DrainMovesProps extends Moves {
  readonly onMove: (service: string) => void
}

export function MoveDataBeforeDrain({ services, operations, isRunning, onMove }: DrainMovesProps) {
  const remaining = services.filter(
    ({ id }) => !operations.some(({ target, state }) => target.id === id && state === 'running'),
  )
  return (
    <>
      {remaining.length > 0 && (
        <Group gap={8}>
          <span>A drain does not move data.</span>
          {remaining.map(({ id, name }) => (
            <Button key={id} size="xs" variant="default" onClick={() => onMove(name)}>
              Move {name}…
            </Button>
          ))}
        </Group>
      )}
      {operations.length > 0 && (
        <Stack gap={6} role="status" aria-label="Moves">
          {operations.map((operation) => (
            <MoveStatus key={operation.id} operation={operation} />
          ))}
          {isRunning && <span>You can start the drain when every move has finished.</span>}
        </Stack>
      )}
    </>
  )
}

function MoveStatus({ operation }: { readonly operation: Operation }) {
  const { title, error, detail } = operation
  const { status, word } = operationStatus(operation)
  if (error !== null) return <ErrorNotice error={error} title={`${title} failed.`} />
  return (
    <Group gap={8} wrap="nowrap">
      <StatusGlyph status={status} size={14} label={word} />
      <span>
        <b>{title}:</b> {detail || word}
      </span>
    </Group>
  )
}
