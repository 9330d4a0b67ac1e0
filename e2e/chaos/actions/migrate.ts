// Migrates a workload's data to a new local volume, with the dialog's presets. These stop the service while the data
// is copied, so every write must survive.
import { draftMigration, suggestMigration } from '#shared/state/migrationForm.ts'
import { listServices, readVolume } from '../pages.ts'
import type { Random } from '../random.ts'
import type { Action } from '../step.ts'
import { SHELL_IMAGE, volumeName, type WorkloadName, workloadNames } from '../workloads.ts'

export const migrate = (random: Random): Action =>
  migrateWorkload(random.pick(workloadNames.filter((name) => name !== 'bind')), random.chance(50))

export const migrateWorkload = (workload: WorkloadName, removeOld: boolean): Action => ({
  description: `migrate ${workload} to a new volume${removeOld ? ' and remove the old one' : ''}`,
  async run(context) {
    const { swarmdeck, tasks, stepId, hasFailure, displaced } = context
    // An interrupted migration may have taken the suggested name.
    const name = volumeName(workload, `migrated${stepId}`)
    const volume = await readVolume(workload, context)
    const dialog = { volume, profile: null, services: await listServices(swarmdeck), image: SHELL_IMAGE }
    const presets = suggestMigration(dialog)
    const source = volume.on.find(({ nodeId }) => nodeId === presets.copyFrom)?.hostname
    return {
      outcome: await swarmdeck.act(draftMigration(dialog, { ...presets, name, removeOld }).action),
      // Only a migration to a share uses this preset, and the lab has no shares.
      finish: async () =>
        source === tasks[workload].node || ((hasFailure || displaced.has(workload)) && source === undefined)
          ? []
          : [`the dialog presets ${source ?? 'no node'}, but ${workload} ran on ${tasks[workload].node}`],
      verify: ({ tasks: { [workload]: task } }) =>
        task.volume === name ? [] : [`${workload} uses ${task.volume}, not ${name}`],
    }
  },
})
