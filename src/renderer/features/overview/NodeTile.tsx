import { memo } from 'react'
import { Link } from 'react-router'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { useConnectionId } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { useStacksBlock } from '#api/useStackScope.ts'
import { formatBytes, formatCores } from '#ui/format.ts'
import type { LabeledStatus } from '#ui/status/status.ts'
import { NodeGauges } from '../metrics/MetricCells.tsx'
import { formatNoTasks } from '../nodeConnections/nodeHelpers.ts'
import type { Severity } from '../problems/problemSeverities.ts'
import classes from './Overview.module.css'
import { CardStatus } from './CardStatus.tsx'
import { CardTasks } from './CardTasks.tsx'

interface NodeTileProps extends LabeledStatus {
  readonly node: SwarmNode
  readonly severity: Severity | null
  readonly tasks: readonly Task[]
}

export const NodeTile = memo(function Tile({ node, status, word, tasks, severity }: NodeTileProps) {
  const { hostname, manager } = node
  const connectionId = useConnectionId()
  const hasMetrics = useStacksBlock() === null
  const details = [hostname, node.address, formatCores(node.nanoCpus), formatBytes(node.memoryBytes)]
  return (
    <li className={classes.card}>
      <div className={classes.row}>
        <Link to={address.node(connectionId, node.id)} className={classes.name} title={details.join(' · ')}>
          {hostname}
        </Link>
        <span className={classes.note}>
          {manager === null ? 'Worker' : manager.leader ? 'Leader' : 'Manager'}
        </span>
        <CardStatus status={status} word={word} severity={severity} />
      </div>
      {tasks.length === 0 ? (
        <span className={classes.note}>{formatNoTasks(node)}</span>
      ) : (
        <CardTasks tasks={tasks} owner={hostname} />
      )}
      {hasMetrics && <NodeGauges nodeId={node.id} />}
    </li>
  )
})
