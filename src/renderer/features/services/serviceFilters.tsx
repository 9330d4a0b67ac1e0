import type { ReactNode } from 'react'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { memoize } from '#shared/util/memoize.ts'
import type { ClusterSnapshot } from '#api/clusterHooks.ts'
import { serviceStatus } from '#ui/status/status.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import type { Facet } from '#ui/table/column.ts'
import { statusOrder } from './serviceColumns.tsx'
import { formatMode } from './serviceHelpers.ts'

const noTasks: readonly Task[] = []

const nodesOfTasks = memoize((tasks: readonly Task[], nodes: ClusterSnapshot['nodesById']) => {
  const names = new Set<string>()
  for (const { phase, nodeId } of tasks) {
    const node = phase === 'running' || phase === 'starting' ? nodes.get(nodeId ?? '') : undefined
    if (node !== undefined) names.add(node.hostname)
  }
  return [...names]
})

/**
 * Builds the filters for the service list. The node filter matches services with a running or starting task on
 * that node.
 */
export function serviceFilters({
  tasksByService,
  nodesById,
}: Pick<ClusterSnapshot, 'tasksByService' | 'nodesById'>): readonly Facet<Service>[] {
  const nodesOf = (service: Service): readonly string[] =>
    nodesOfTasks(tasksByService.get(service.id) ?? noTasks, nodesById)
  return [
    {
      id: 'status',
      label: 'Status',
      kind: 'joined',
      of: (service) => serviceStatus(service).word,
      order: statusOrder,
      render: renderStatus,
    },
    { id: 'stack', label: 'Stack', kind: 'menu', of: (service) => service.stack ?? 'no stack' },
    { id: 'node', label: 'Node', kind: 'menu', of: nodesOf, isSearched: true },
    { id: 'mode', label: 'Mode', kind: 'menu', of: (service) => formatMode(service.mode) },
  ]
}

const glyphs = {
  Down: 'bad',
  'Crash looping': 'bad',
  Failed: 'warn',
  Degraded: 'warn',
  Paused: 'hold',
  Starting: 'busy',
  Updating: 'busy',
  'Rolling back': 'busy',
  Running: 'ok',
  Waiting: 'done',
  Complete: 'done',
  Stopped: 'idle',
} as const

function renderStatus(word: string): ReactNode {
  const knownStatus = statusOrder.find((each) => each === word)
  return (
    <>
      {knownStatus !== undefined && <StatusGlyph status={glyphs[knownStatus]} size={13} />}
      {word}
    </>
  )
}
