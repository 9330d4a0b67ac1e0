// Restarts a workload. An unpinned workload must start again on the node that has its data.
import type { Random } from '../random.ts'
import type { Action } from '../step.ts'
import { pickWorkload, serviceName } from '../workloads.ts'

export function restart(random: Random): Action {
  const workload = pickWorkload(random)
  return {
    description: `restart ${workload}`,
    run: async ({ swarmdeck, tasks }) => ({
      outcome: await swarmdeck.act({ kind: 'service.restart', service: serviceName(workload) }),
      verify: ({ tasks: { [workload]: task } }) =>
        task.container === tasks[workload].container ? [`${workload} still runs in the same container`] : [],
    }),
  }
}
