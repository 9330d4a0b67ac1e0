import type { StoredRevision } from '../revisions/revisionTable.ts'

/** After this time, someone may have repaired the service by hand and used it. */
const RETRY_PERIOD_MS = 60 * 60_000

/**
 * Names the services that a recent deploy created, if no deploy has succeeded since.
 * @param history newest first
 */
export function findRetriedServices(history: readonly StoredRevision[]): Set<string> {
  const names = new Set<string>()
  for (const { revision, document } of history) {
    if (revision.outcome === 'converged' || Date.now() - Date.parse(revision.at) > RETRY_PERIOD_MS) break
    for (const { kind, verb, name } of document.plan?.items ?? [])
      if (kind === 'service' && verb === 'create') names.add(name)
  }
  return names
}
