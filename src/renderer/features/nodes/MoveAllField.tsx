// Offers to move the services that store data on a node before it is drained.
import { Select } from '@mantine/core'
import { hasMovableData } from '#shared/model/swarm/service.ts'
import { nodeOf, useClusterSnapshots, useOperations } from '#api/clusterHooks.ts'
import { listMoveTargets } from '../services/moveTargets.ts'

export function useDataOnNodes(connectionId: string, nodes: readonly string[]) {
  const state = useClusterSnapshots().find(({ connection }) => connection.id === connectionId)
  const tasks = nodes.flatMap((node) => state?.tasksByNode.get(nodeOf(state, node)?.id ?? '') ?? [])
  const serviceIds = new Set(tasks.flatMap((task) => (task.desiredState === 'running' ? task.serviceId : [])))
  return {
    hasData: [...serviceIds].flatMap((id) => state?.servicesById.get(id) ?? []).some(hasMovableData),
    isMoving: useOperations().some(
      (each) =>
        each.action.kind === 'service.move' &&
        each.state === 'running' &&
        serviceIds.has(each.target.id ?? ''),
    ),
    targets: listMoveTargets(state?.nodes ?? [], { tasks: [], freeDisk: new Map(), draining: nodes }),
  }
}

interface MoveAllFieldProps {
  readonly targets: ReturnType<typeof listMoveTargets>
  /** A node's ID, or undefined to only drain. */
  readonly value: string | undefined
  readonly onChange: (node: string | undefined) => void
}

export function MoveAllField({ targets, value = '', onChange }: MoveAllFieldProps) {
  return (
    <Select
      label="Move all to"
      data={[{ value: '', label: 'Drain only, and leave the data' }, ...targets]}
      value={value}
      onChange={(id) => onChange(id || undefined)}
      // Pressing Enter to choose a node must not submit the form.
      onKeyDown={(event) => event.key === 'Enter' && event.stopPropagation()}
      allowDeselect={false}
      data-autofocus
    />
  )
}
