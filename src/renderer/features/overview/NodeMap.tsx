// Shows one tile for the manager quorum and one tile per node. A node's tile shows its tasks.
import { useMemo } from 'react'
import { Link } from 'react-router'
import type { Task } from '../../../shared/model/swarm/task.ts'
import { address } from '../../api/pageUrls.ts'
import type { ClusterSnapshot } from '../../api/clusterHooks.ts'
import { HoneycombLegend } from '../../ui/chart/HoneycombLegend.tsx'
import { formatBytes, formatCores, formatPlural } from '../../ui/format.ts'
import { Panel } from '../../ui/page/Panel.tsx'
import { countPhases, currentTasks, sumOfPhases } from '../../ui/status/taskPhases.ts'
import { slotKeyOf } from '../services/resolveTask.ts'
import { NodeTile } from './NodeTile.tsx'
import { nodeTiles } from './nodeTiles.ts'
import { QuorumTile } from './QuorumTile.tsx'
import classes from './Overview.module.css'

/**
 * The grid has 40 cells, and the quorum tile takes two. A cluster with more nodes than this shows only
 * TRUNCATED_TILES of them.
 */
const MAX_TILES = 38
const TRUNCATED_TILES = 18

export function NodeMap({ state }: { readonly state: ClusterSnapshot }) {
  const { connection, nodes, tasksByNode, servicesById, health } = state
  const { tiles, hidden, hiddenUnhealthy } = useMemo(
    () => nodeTiles({ nodes, tasksByNode }, nodes.length > MAX_TILES ? TRUNCATED_TILES : MAX_TILES),
    [nodes, tasksByNode],
  )
  const counts = useMemo(
    () => sumOfPhases([...tasksByNode.values()].map((tasks) => countPhases(currentTasks(tasks)))),
    [tasksByNode],
  )
  const hardware = useMemo(
    () => ({
      nanoCpus: nodes.reduce((sum, node) => sum + node.nanoCpus, 0),
      memoryBytes: nodes.reduce((sum, node) => sum + node.memoryBytes, 0),
    }),
    [nodes],
  )
  const taskHref = (task: Task) => {
    const service = servicesById.get(task.serviceId)
    return service && address.task(connection.id, service.name, slotKeyOf(task))
  }
  return (
    <Panel
      title={connection.stacks === undefined ? 'Nodes and their tasks' : 'Nodes and the tasks of your stacks'}
      count={`${formatPlural(nodes.length, 'node')} · ${formatCores(hardware.nanoCpus)} · ${formatBytes(hardware.memoryBytes)}`}
      action={<HoneycombLegend counts={counts} />}
      flush
    >
      <ul className={classes.tiles}>
        {health !== null && <QuorumTile quorum={health.quorum} nodes={nodes} />}
        {tiles.map((tile) => (
          <NodeTile
            key={tile.node.id}
            connectionId={connection.id}
            node={tile.node}
            status={tile.status.status}
            word={tile.status.word}
            tasks={tile.tasks}
            taskHref={taskHref}
          />
        ))}
      </ul>
      {hidden > 0 && (
        <p className={classes.rest}>
          {formatPlural(hidden, 'more node')},{' '}
          {hiddenUnhealthy === 0 ? 'all ready' : `${hiddenUnhealthy} of them not ready`}.{' '}
          <Link to={address.nodes(connection.id)}>All nodes</Link>
        </p>
      )}
    </Panel>
  )
}
