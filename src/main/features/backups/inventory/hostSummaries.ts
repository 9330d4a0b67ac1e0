// What the always-on host last reported about each cluster's backups. It is stored, so that health and alerts are
// correct from the start, before the host responds.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { backUpData } from '#shared/actions/backups.ts'
import { newestBackup } from '#shared/storage/backupOverview.ts'
import { stableStringify } from '#shared/util/json.ts'
import { storedDocument } from '#core/store/database.ts'

const hostSummary = z.object({
  /** Null if the host has never reported its backups to this installation. */
  newest: z.array(newestBackup).nullable(),
  /** The volumes and host paths that the host's rules leave out. */
  excluded: z.array(z.string()),
  /** The backups that the host's rules schedule. Missing until the host has reported them. */
  scheduled: z.array(backUpData.schema).optional(),
  /** The local names of the destinations that the host also has. The host raises their alerts. */
  shared: z.array(z.string()),
})
type HostSummary = z.infer<typeof hostSummary>
export type HostSummaries = ReturnType<typeof createHostSummaries>

export function createHostSummaries(database: DatabaseSync) {
  const document = storedDocument(
    database,
    'backups of the always-on host',
    z.record(z.string(), hostSummary),
  )
  const summaries = new Map(Object.entries(document.read() ?? {}))
  const listeners = new Set<() => void>()
  return {
    get: (connectionId: string) => summaries.get(connectionId),
    set(connectionId: string, summary: HostSummary | null): void {
      if (stableStringify(summaries.get(connectionId) ?? null) === stableStringify(summary)) return
      if (summary === null) summaries.delete(connectionId)
      else summaries.set(connectionId, summary)
      document.write(Object.fromEntries(summaries))
      for (const listener of listeners) listener()
    },
    onChange(listener: () => void): () => void {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
  }
}
