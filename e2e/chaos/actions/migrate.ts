// Migrates a workload's data to a new local volume. The service is stopped while the data is copied, so every
// write must survive.
import type { Random } from '../random.ts'
import type { Action } from '../step.ts'
import { SHELL_IMAGE, volumeName, workloadNames } from '../workloads.ts'

export function migrate(random: Random): Action {
  const workload = random.pick(workloadNames.filter((name) => name !== 'bind'))
  const removeOld = random.chance(50)
  return {
    description: `migrate ${workload} to a new volume${removeOld ? ' and remove the old one' : ''}`,
    async run({ swarmdeck, tasks, stepId }) {
      const name = volumeName(workload, `migrated${stepId}`)
      const outcome = await swarmdeck.act({
        kind: 'volume.migrate',
        volume: tasks[workload].volume,
        name,
        options: {},
        copy: true,
        image: SHELL_IMAGE,
        stopFirst: true,
        removeOld,
      })
      return {
        outcome,
        verify: ({ tasks: { [workload]: task } }) =>
          task.volume === name ? [] : [`${workload} uses ${task.volume}, not ${name}`],
      }
    },
  }
}
