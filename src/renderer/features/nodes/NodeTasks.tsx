// Shows a node's task count in a table row, with one cell per task or a bar if there are too many.
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Task } from '../../../shared/model/task.ts'
import { Honeycomb } from '../../ui/Honeycomb.tsx'
import { UnknownValue } from '../../ui/Dash.tsx'
import { PhaseBar } from '../../ui/PhaseBar.tsx'
import { countPhases } from '../../ui/taskPhases.ts'
import classes from './NodesPage.module.css'

export interface NodeTasksProps {
  readonly node: Pick<SwarmNode, 'hostname' | 'state'>
  readonly tasks: readonly Task[]
}

const MAX_CELLS = 11

export function NodeTasks({ node, tasks }: NodeTasksProps) {
  const label = `Tasks of ${node.hostname}`
  const counts = countPhases(tasks)
  return (
    <span className={classes.tasks}>
      <span className={classes.cells}>
        {tasks.length === 0 ? null : tasks.length > MAX_CELLS ? (
          <PhaseBar counts={counts} label={label} />
        ) : (
          <Honeycomb tasks={tasks} radius={5.4} width={160} label={label} />
        )}
      </span>
      <span className={classes.taskCount}>
        {node.state === 'down' ? (
          <UnknownValue reason={`${node.hostname} is down. Its containers may still run.`} />
        ) : (
          (counts.running ?? 0)
        )}
      </span>
    </span>
  )
}
