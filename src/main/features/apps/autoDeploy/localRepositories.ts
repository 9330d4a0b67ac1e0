// Records the local repositories that apps were deployed from. An app's address is stored in a service label,
// which anyone who deploys a service can write, so the label alone must not give access to a folder.
import { z } from 'zod'
import { readAppRecord } from '#shared/apps/appStateLabels.ts'
import type { Core } from '#core/core.ts'
import { isLocalRepository, isSameLocalRepository } from '#core/git/gitAddress.ts'
import { storedDocument } from '#core/store/database.ts'

const schema = z.object({
  allowed: z.array(z.object({ swarmId: z.string(), url: z.string() })),
  /** Connections from a release without this record. Their labels are trusted once, when they next connect. */
  legacyConnections: z.array(z.string()),
})

export function createLocalRepositories({ store, clusters, deps }: Core) {
  const document = storedDocument(store.database, 'localAppRepositories', schema)
  const read = () => document.read() ?? { allowed: [], legacyConnections: [] }
  if (document.read() === null)
    document.write({ allowed: [], legacyConnections: store.connections.list().map(({ id }) => id) })

  const findOwners = (url: string) =>
    read()
      .allowed.filter((each) => isSameLocalRepository(each.url, url))
      .map(({ swarmId }) => ({ swarmId, stack: null }))
  const isAllowed = (connectionId: string, url: string): boolean =>
    findOwners(url).some(({ swarmId }) => swarmId === store.swarms.get(connectionId))
  function allow(connectionId: string, url: string): void {
    const swarmId = store.swarms.get(connectionId)
    if (swarmId === null || !isLocalRepository(url) || isAllowed(connectionId, url)) return
    const stored = read()
    document.write({ ...stored, allowed: [...stored.allowed, { swarmId, url }] })
  }

  const pending = new Set(read().legacyConnections)
  function adoptLegacyApps(id: string): void {
    const state = clusters.snapshot(id)
    if (!state?.synced || store.swarms.get(id) === null) return
    pending.delete(id)
    // Another process on the same data folder may have connected first.
    if (!read().legacyConnections.includes(id)) return
    for (const { labels } of state.services.values()) allow(id, readAppRecord(labels)?.source.url ?? '')
    const stored = read()
    document.write({ ...stored, legacyConnections: stored.legacyConnections.filter((each) => each !== id) })
  }
  const close = clusters.onChange(() => {
    try {
      for (const id of pending) adoptLegacyApps(id)
    } catch (error) {
      deps.log('warn', 'The local repositories of existing apps could not be saved', { error })
    }
  })
  return { findOwners, isAllowed, allow, close }
}
