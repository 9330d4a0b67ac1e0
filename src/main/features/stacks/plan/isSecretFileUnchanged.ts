// Compares a secret's file with a version that Docker no longer has, by the fingerprints of earlier deploys.
import type { StoredRevision } from '../revisions/revisionTable.ts'
import { matchesFingerprint, toFileKey } from '../model/secretFingerprints.ts'
import { collectFingerprints, type FingerprintStore } from '../revisions/variableStore.ts'
import type { LiveSwarm } from '../model/readLiveSwarm.ts'

interface FileHistory {
  /** Newest first. */
  readonly history: readonly StoredRevision[]
  readonly marks: FingerprintStore
  readonly live: LiveSwarm
  /** The base64-encoded content of all the stack's secret files. */
  readonly values: readonly string[]
}

/** Also returns false if this installation has no fingerprint of the version. */
export function isSecretFileUnchanged(
  version: string,
  data: string,
  { history, marks, live, values }: FileHistory,
): boolean {
  const all = collectFingerprints(history, marks)
  for (const [index, { revision, document }] of history.entries()) {
    const saved = marks.get(revision.id)
    const item = document.plan?.items.find(({ kind, name }) => kind === 'secret' && name === version)
    const isSame =
      matchesFingerprint(saved, toFileKey(version), data) ?? matchesFingerprint(all, item?.id ?? '', data)
    if (isSame !== null) return isSame
    if (item?.verb !== 'create') continue
    // Older releases saved fingerprints only by ID, and a plan lacks the IDs of the secrets that it creates. If
    // several IDs could be this version's, the files must still have all of their values.
    const items = history.flatMap((each) => each.document.plan?.items ?? [])
    const otherIds = new Set([
      ...[...live.secrets, ...live.services, ...items].map(({ id }) => id),
      ...Object.keys(collectFingerprints(history.slice(index + 1), marks)),
    ])
    const ids = Object.keys(saved).filter((id) => !otherIds.has(id))
    return (
      ids.some((id) => matchesFingerprint(saved, id, data)) &&
      ids.every((id) => values.some((value) => matchesFingerprint(saved, id, value)))
    )
  }
  return false
}
