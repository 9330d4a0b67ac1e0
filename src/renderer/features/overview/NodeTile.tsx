// A node's tile on the Overview page. It shows the node's name, role, state and hardware, and one hexagon per
// task.
import { memo } from 'react'
import { Link } from 'react-router'
import type { SwarmNode } from '../../../shared/model/swarm/node.ts'
import type { Task } from '../../../shared/model/swarm/task.ts'
import { address } from '../../api/pageUrls.ts'
import { Honeycomb } from '../../ui/chart/Honeycomb.tsx'
import { formatBytes, formatCores } from '../../ui/format.ts'
import { StatusLabel } from '../../ui/status/StatusLabel.tsx'
import { taskStatus, type Status } from '../../ui/status/status.ts'
import typography from '../../ui/typography.module.css'
import { NodeGauges } from '../metrics/MetricCells.tsx'
import { formatNoTasks } from '../nodeConnections/nodeHelpers.ts'
import classes from './Overview.module.css'
import { useStacksBlock } from '../../api/useStackScope.ts'

export interface NodeTileProps {
  readonly connectionId: string
  readonly node: SwarmNode
  readonly status: Status
  readonly word: string
  readonly tasks: readonly Task[]
  readonly taskHref: (task: Task) => string | undefined
}

/** Rerenders only if the node or its tasks change. Changes to `taskHref` are ignored. */
export const NodeTile = memo(TileContent, (before, after) => {
  return (
    before.node === after.node &&
    before.tasks === after.tasks &&
    before.word === after.word &&
    before.connectionId === after.connectionId
  )
})

const tipOf = (task: Task): string => `${task.name}, ${taskStatus(task).word.toLowerCase()}`

function TileContent({ connectionId, node, status, word, tasks, taskHref }: NodeTileProps) {
  const { manager } = node
  const hasMetrics = useStacksBlock() === null
  return (
    <li className={classes.tile} data-held={status === 'hold' || undefined}>
      <div className={classes.tileHead}>
        <Link to={address.node(connectionId, node.id)} className={classes.tileName} title={node.hostname}>
          {node.hostname}
        </Link>
        {manager !== null && (
          <span className={classes.role} data-leader={manager.leader || undefined}>
            {manager.leader ? 'Leader' : 'Manager'}
          </span>
        )}
        <span className={classes.tileStatus} data-well={status === 'ok' || undefined}>
          <StatusLabel status={status}>{word}</StatusLabel>
        </span>
      </div>
      <div className={classes.hardware}>
        {node.address}
        <span className={classes.hardwareMore}>
          {' '}
          · {formatCores(node.nanoCpus)} · {formatBytes(node.memoryBytes)}
        </span>
      </div>
      {tasks.length === 0 ? (
        <span className={typography.note}>{formatNoTasks(node)}</span>
      ) : (
        <Honeycomb tasks={tasks} tip={tipOf} label={`Tasks of ${node.hostname}`} href={taskHref} />
      )}
      {hasMetrics && <NodeGauges nodeId={node.id} />}
    </li>
  )
}
