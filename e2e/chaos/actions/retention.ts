// Backs up a workload, deletes most of its files, and then backs it up several more times. The retention
// policy must not delete the last full-size backup in favor of the nearly empty backups.
import type { Random } from '../random.ts'
import type { Action } from '../step.ts'
import { BULK_PREFIX } from '../workloads.ts'
import { manualBackup } from './backup.ts'

export function retention(random: Random): Action {
  const workload = random.pick(['pinned', 'floating'] as const)
  const keep = random.integer(1, 2)
  const backUp = manualBackup(workload, 'run', keep)
  return {
    description: `back up ${workload}, delete its bulk data, and back it up ${keep + 1} more times (keep ${keep})`,
    withoutFailure: true,
    async run(context) {
      const task = context.tasks[workload]
      const writes = await context.lab.readTask(workload, task)
      const bulk = [...writes].filter((id) => id.startsWith(BULK_PREFIX))
      let result = await backUp.run(context)
      await context.lab.inContainer(task, 'rm /data/bulk')
      for (let count = 0; count <= keep && result.outcome.status === 'succeeded'; count += 1)
        result = await backUp.run(context)
      return {
        ...result,
        deletedWrites: bulk,
        verify: ({ backups }) =>
          backups.some((backup) => bulk.every((id) => backup.writes?.has(id)))
            ? []
            : [`nearly empty backups replaced the last full-size backup of ${workload}`],
      }
    },
  }
}
