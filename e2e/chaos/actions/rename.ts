// Renames the connection. Backups belong to the swarm, not the connection, so they must still be listed afterward.
import { listBackups } from '../backupLedger.ts'
import type { Action } from '../step.ts'
import type { Swarmdeck } from '../swarmdeck.ts'
import { manualBackup } from './backup.ts'

export const rename = (): Action => ({
  description: 'rename the cluster',
  withoutFailure: true,
  prerequisites: ({ backups }) => (backups.length === 0 ? [manualBackup('pinned', 'run', 2)] : []),
  async run({ swarmdeck, stepId }) {
    const before = await backupsOfDataInUse(swarmdeck)
    return {
      outcome: await swarmdeck.change('PATCH', swarmdeck.connectionPath, { name: `lab-${stepId}` }),
      async verify() {
        const after = await backupsOfDataInUse(swarmdeck)
        return before
          .filter((path) => !after.includes(path))
          .map((path) => `${path} is no longer listed under the volume or database that it backs up`)
      },
    }
  },
})

async function backupsOfDataInUse(swarmdeck: Swarmdeck): Promise<string[]> {
  const rows = await listBackups(swarmdeck)
  return rows
    .filter(({ state }) => state !== 'unused')
    .flatMap(({ copies }) => copies.map(({ path }) => path))
}
