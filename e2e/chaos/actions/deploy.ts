// Redeploys the stack with a changed container label. Sometimes the action deploys the original stack file,
// as an outdated CI pipeline would. That file still names the volumes and nodes from before any data was
// moved.
import type { Random } from '../random.ts'
import { initialLocations, stackFile } from '../stackFile.ts'
import type { Action } from '../step.ts'
import { OPERATION_TIMEOUT_S } from '../swarmdeck.ts'
import { pickWorkload, STACK } from '../workloads.ts'

export function deploy(random: Random): Action {
  const file = random.pick(['original', 'updated'])
  const changed = pickWorkload(random)
  return {
    description: `deploy the ${file} stack file with a change to ${changed}`,
    async run({ swarmdeck, tasks, stepId }) {
      const locations = file === 'original' ? initialLocations : tasks
      const compose = stackFile(locations, (workload) =>
        workload === changed ? stepId : tasks[workload].revision,
      )
      const body = { name: STACK, compose, wait: OPERATION_TIMEOUT_S }
      return {
        outcome: await swarmdeck.change('POST', '/api/swarm/deploy-stack', body),
        verify: ({ tasks: { [changed]: task } }) =>
          task.revision === stepId ? [] : [`${changed} still runs revision ${task.revision}`],
      }
    },
  }
}
