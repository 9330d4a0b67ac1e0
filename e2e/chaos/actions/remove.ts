// Selects volumes of a workload on the Storage page, and removes them. The removal must be refused as a whole if
// the selection includes the volume in use.
import { listCopies } from '#shared/model/data/volume.ts'
import { listVolumes } from '../pages.ts'
import type { Random } from '../random.ts'
import type { Action } from '../step.ts'
import { workloadNames, workloadOf } from '../workloads.ts'
import { migrateWorkload } from './migrate.ts'

export function remove(random: Random): Action {
  const workload = random.pick(workloadNames.filter((name) => name !== 'bind'))
  const onlyUnused = random.chance(50)
  return {
    description: `remove ${onlyUnused ? 'the unused' : 'all'} volumes of ${workload}`,
    withoutFailure: true,
    prerequisites: () => [migrateWorkload(workload, false)],
    async run({ swarmdeck }) {
      const select = async () =>
        (await listVolumes(swarmdeck))
          .filter(
            ({ name, services }) => workloadOf(name) === workload && (!onlyUnused || services.length === 0),
          )
          .flatMap(listCopies)
      const volumes = await select()
      if (volumes.length === 0) return { outcome: { status: 'refused', detail: 'No volume is unused.' } }
      const outcome = await swarmdeck.act({ kind: 'volume.remove', volumes })
      const expected = outcome.status === 'succeeded' ? 0 : volumes.length
      const { length } = await select()
      return {
        outcome,
        finish: async () => (length === expected ? [] : [`${length} of ${volumes.length} volumes remain`]),
      }
    },
  }
}
