// The chaos test action that backs up one service or the whole stack on demand.
import { sourcesOf, type DataSource } from '#shared/storage/backup.ts'
import { DESTINATION } from '../destination.ts'
import { readBackupRows, readVolume } from '../pages.ts'
import type { Random } from '../random.ts'
import type { Action, Context } from '../step.ts'
import { serviceName, STACK, type WorkloadName, workloadNames } from '../workloads.ts'

export const backup = (random: Random): Action =>
  manualBackup(
    random.pick([...workloadNames, 'stack', 'stack'] as const),
    random.pick(['run', 'pause', 'stop'] as const),
    random.integer(1, 2),
  )

export const manualBackup = (
  target: WorkloadName | 'stack',
  meanwhile: 'run' | 'pause' | 'stop',
  keep: number,
): Action => ({
  description: `back up ${target} (${meanwhile}, keep ${keep})`,
  async run(context) {
    const outcome = await context.swarmdeck.act({
      kind: 'backup.create',
      ...(target === 'stack'
        ? { sources: [], stack: STACK }
        : { sources: await presetSources(target, context) }),
      destination: DESTINATION,
      keep: { copies: keep },
      meanwhile,
    })
    const workloads = target === 'stack' ? workloadNames : [target]
    return { outcome, backup: { owner: 'manual', workloads, keep } }
  },
})

/** The sources of “Back up…”, on the Storage page for a volume, and on the Backups page for a host folder. */
export async function presetSources(workload: WorkloadName, context: Context): Promise<DataSource[]> {
  const sources: DataSource[] =
    workload === 'db'
      ? [{ kind: 'database', service: serviceName(workload) }]
      : workload === 'bind'
        ? (await readBackupRows(workload, context)).map(({ source }) => source)
        : sourcesOf(await readVolume(workload, context))
  // An unreachable node's folder has no row until it has a backup, and an empty list would select all data.
  const { volume, node } = context.tasks[workload]
  return sources.length > 0 ? sources : [{ kind: 'volume', volume, node }]
}
