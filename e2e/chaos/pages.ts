// Reads what the window's pages show. Actions pass it to the same functions that preset the dialogs, so that a wrong
// preset loses data here too.
import { z } from 'zod'
import { volume, type Volume } from '#shared/model/data/volume.ts'
import { swarmNode } from '#shared/model/swarm/node.ts'
import { service } from '#shared/model/swarm/service.ts'
import { dataWithBackups, type DataWithBackups } from '#shared/storage/backupOverview.ts'
import { retry } from './lab.ts'
import type { Context } from './step.ts'
import type { Swarmdeck } from './swarmdeck.ts'
import { serviceName, type WorkloadName } from './workloads.ts'

/** Retries, because a failure may have killed Swarmdeck. */
const list = async <T extends z.ZodType>(swarmdeck: Swarmdeck, path: string, item: T) =>
  z.array(item).parse(await retry(() => swarmdeck.data('GET', path)))

export const listVolumes = (swarmdeck: Swarmdeck) => list(swarmdeck, '/api/swarm/volumes', volume)
export const listServices = (swarmdeck: Swarmdeck) => list(swarmdeck, '/api/swarm/services', service)
export const listNodes = (swarmdeck: Swarmdeck) => list(swarmdeck, '/api/swarm/nodes', swarmNode)

/** The workload's row on the Storage page. */
export async function readVolume(workload: WorkloadName, { swarmdeck, tasks }: Context): Promise<Volume> {
  const found = (await listVolumes(swarmdeck)).find(({ name }) => name === tasks[workload].volume)
  if (found === undefined) throw new Error(`Storage does not list ${tasks[workload].volume}.`)
  return found
}

/** The rows on the Backups page that look like the workload's current data. */
export async function readBackupRows(
  workload: WorkloadName,
  { swarmdeck, tasks, displaced }: Context,
): Promise<DataWithBackups[]> {
  const name = workload === 'db' ? serviceName(workload) : tasks[workload].volume
  const rows = await list(swarmdeck, '/api/backups', dataWithBackups)
  return rows.filter(
    (row) =>
      row.name === name &&
      row.state !== 'unused' &&
      (!displaced.has(workload) || row.node === tasks[workload].node),
  )
}
