// Drains the node that runs a workload, then reactivates the node.
import { MANAGER } from '../lab.ts'
import type { Random } from '../random.ts'
import type { Action } from '../step.ts'
import { pickWorkload } from '../workloads.ts'

export function drain(random: Random): Action {
  const workload = pickWorkload(random)
  return {
    description: `drain the node of ${workload}`,
    async run({ lab, swarmdeck, tasks }) {
      const { node } = tasks[workload]
      const outcome = await swarmdeck.act({ kind: 'node.drain', node })
      return {
        outcome,
        async finish() {
          const remainingContainers = await lab.docker(
            node,
            'ps',
            '--format={{.Names}}',
            '--filter=label=com.docker.swarm.task.id',
          )
          await lab.docker(MANAGER, 'node', 'update', '--availability=active', node)
          return outcome.status === 'succeeded' && remainingContainers !== ''
            ? [`${node} still runs ${remainingContainers}`]
            : []
        },
      }
    },
  }
}
