// Records the containers that backups have paused, so that they can be unpaused after an outage or a crash.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import type { ContainerPause } from '#core/actions/actionTools.ts'
import { storedDocument, withStoreErrors, writeDurably } from '#core/store/database.ts'
import { createInstanceId, hasInstanceExited } from '#core/store/processInstance.ts'

const storedPause = z.object({
  connectionId: z.string(),
  helperId: z.string(),
  nodeId: z.string(),
  hostname: z.string(),
  containers: z.array(z.object({ id: z.string(), name: z.string() })).readonly(),
  program: z.string(),
  at: z.string(),
})
export type StoredPause = z.infer<typeof storedPause>
export type PauseStore = ReturnType<typeof createPauseStore>

export function createPauseStore(database: DatabaseSync) {
  const program = createInstanceId()
  const document = storedDocument(database, 'paused containers', z.array(storedPause))
  /** The helper IDs of the pauses that this process's backups will end themselves. */
  const inUse = new Set<string>()
  const update = (change: (pauses: StoredPause[]) => StoredPause[]): void =>
    withStoreErrors('save the paused containers', () =>
      writeDurably(database, () => document.write(change(document.read() ?? []))),
    )
  /** Pauses that have ended, but could not be deleted yet, as on a full disk. */
  const removed = new Set<string>()
  const isCurrent = ({ helperId }: StoredPause): boolean => !removed.has(helperId)
  const deleteRemoved = (): void => {
    try {
      if (removed.size > 0) update((pauses) => pauses.filter(isCurrent))
      removed.clear()
    } catch {
      // The next read tries again.
    }
  }
  return {
    save: (connectionId: string, pause: ContainerPause): void => {
      update((pauses) => [...pauses, { ...pause, connectionId, program, at: new Date().toISOString() }])
      inUse.add(pause.helperId)
    },
    remove: (helperId: string): void => {
      inUse.delete(helperId)
      removed.add(helperId)
      deleteRemoved()
    },
    abandon: (helperId: string): void => void inUse.delete(helperId),
    list: () => {
      deleteRemoved()
      return (document.read() ?? []).filter(isCurrent).map((each) => ({
        ...each,
        isAbandoned: each.program === program ? !inUse.has(each.helperId) : hasInstanceExited(each, program),
      }))
    },
  }
}
