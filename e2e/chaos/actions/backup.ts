// The chaos test action that backs up one service or the whole stack on demand.
import type { DataSource } from '../../../src/shared/storage/backup.ts'
import { DESTINATION } from '../destination.ts'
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
  async run({ swarmdeck, tasks }) {
    const outcome = await swarmdeck.act({
      kind: 'backup.create',
      ...(target === 'stack' ? { sources: [], stack: STACK } : { sources: [sourceOf(target, tasks)] }),
      destination: DESTINATION,
      keep: { copies: keep },
      meanwhile,
    })
    const workloads = target === 'stack' ? workloadNames : [target]
    return { outcome, backup: { owner: 'manual', workloads, keep } }
  },
})

export const sourceOf = (workload: WorkloadName, tasks: Context['tasks']): DataSource =>
  workload === 'db'
    ? { kind: 'database', service: serviceName(workload) }
    : { kind: 'volume', volume: tasks[workload].volume, node: tasks[workload].node }
