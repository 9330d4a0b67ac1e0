// Restores one of a workload's backups. The restore either overwrites the current volume or host folder, or
// switches the service to a new volume. For the newest backup, the dialog presets the backup and the node.
import { initialRestoreOptions } from '../../../src/renderer/features/backups/initialRestoreOptions.ts'
import type { Backup } from '../backupLedger.ts'
import { NODES } from '../lab.ts'
import { DESTINATION } from '../destination.ts'
import { listNodes, listServices, readBackupRows } from '../pages.ts'
import type { Random } from '../random.ts'
import type { Action, Context } from '../step.ts'
import { pickWorkload, serviceName, volumeName, type WorkloadName } from '../workloads.ts'
import { manualBackup } from './backup.ts'

export function restore(random: Random): Action {
  const workload = pickWorkload(random)
  const age = random.pick(['oldest', 'newest'])
  const node = workload === 'bind' || random.chance(50) ? null : random.pick(NODES)
  const findBackup = (context: Context): Backup | undefined =>
    listCurrentBackups(workload, context).at(age === 'oldest' ? 0 : -1)
  return {
    description: `restore the ${age} backup of ${workload} ${node === null ? 'in place' : `and move it to ${age === 'oldest' ? node : 'the preset node'}`}`,
    prerequisites: (context) => (findBackup(context) === undefined ? [manualBackup(workload, 'run', 2)] : []),
    async run(context) {
      const presets = age === 'newest' ? await readPresets(workload, context) : null
      const restored = presets
        ? listCurrentBackups(workload, context).find(({ path }) => path === presets.backup?.path)
        : findBackup(context)
      if (restored === undefined)
        return { outcome: { status: 'failed', detail: 'The dialog offers no backup of the current data.' } }
      const volume = volumeName(workload, `restored${context.stepId}`)
      const outcome = await context.swarmdeck.act({
        kind: 'backup.restore',
        destination: DESTINATION,
        copy: restored.path,
        name: restored.name,
        into:
          node === null
            ? { kind: 'inPlace' }
            : { kind: 'newVolume', volume, node: presets?.node ?? node, move: true },
      })
      return {
        outcome,
        restored: [restored],
        verify: ({ tasks: { [workload]: task } }) =>
          node === null || task.volume === volume ? [] : [`${workload} uses ${task.volume}, not ${volume}`],
      }
    },
  }
}

async function readPresets(workload: WorkloadName, context: Context) {
  const { swarmdeck } = context
  const [row] = await readBackupRows(workload, context)
  const services = (await listServices(swarmdeck)).filter(({ name }) => row?.services.includes(name))
  return row === undefined
    ? { backup: undefined, node: undefined }
    : initialRestoreOptions(row, services, await listNodes(swarmdeck))
}

/**
 * Lists the backups of the workload's current data, oldest first. Other backups would be restored into a volume
 * that the service no longer mounts.
 */
export const listCurrentBackups = (workload: WorkloadName, { backups, tasks }: Context): Backup[] =>
  backups.filter(
    ({ name, node, writes }) =>
      writes !== null &&
      (name === serviceName(workload) || (name === tasks[workload].volume && node === tasks[workload].node)),
  )
