// Combines a stack's local revisions with those in the swarm. Each installation may have its own earlier history
// with the same numbers. Numbers only grow, so all installations agree once they have published theirs.
import type { StoredRevision } from './revisionTable.ts'

/**
 * The swarm's revisions keep their order, and the others are placed by time. Unchanged revisions keep their
 * identity. All lists are oldest first.
 */
export function mergeHistories(
  local: readonly StoredRevision[],
  shared: readonly StoredRevision[],
): StoredRevision[] {
  const positions = new Map(shared.map(({ revision }, index) => [revision.id, index]))
  const merged = [...local]
  for (const [position, { revision, document }] of shared.entries()) {
    if (local.some((each) => each.revision.id === revision.id)) continue
    const compare = (each: StoredRevision): number => (positions.get(each.revision.id) ?? position) - position
    const firstLater = merged.findIndex((each) => compare(each) > 0)
    const lastEarlier = merged.slice(0, firstLater === -1 ? undefined : firstLater).findLastIndex(
      (each) =>
        compare(each) < 0 ||
        each.revision.at <= revision.at ||
        // Shared numbers are more reliable than the clocks of two computers.
        (each.isShared === true && each.revision.number < revision.number),
    )
    merged.splice(lastEarlier + 1, 0, { revision, document, isImported: true })
  }
  let number = 0
  return merged.map((each) => {
    const { revision } = each
    const { revision: record, stamps: received } = shared[positions.get(revision.id) ?? -1] ?? {}
    const newer = (['repeatedAtMs', 'restoredAtMs', 'revertedAtMs'] as const).flatMap((name) =>
      (received?.[name] ?? 0) > (each.stamps?.[name] ?? 0) ? [[name, received?.[name]] as const] : [],
    )
    number = Math.max(number + 1, revision.number, record?.number ?? 0)
    const { outcome, detail, notCreated } = (each.isImported ? record : undefined) ?? revision
    const isShared = each.isShared === true || record !== undefined
    const isSame =
      newer.length === 0 &&
      number === revision.number &&
      outcome === revision.outcome &&
      detail === revision.detail &&
      isShared === (each.isShared === true)
    return isSame
      ? each
      : {
          ...each,
          isShared,
          ...(newer.length > 0 && { stamps: { ...each.stamps, ...Object.fromEntries(newer) } }),
          revision: { ...revision, number, outcome, detail, notCreated },
        }
  })
}
