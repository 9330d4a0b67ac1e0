// Combines the alerts of this computer and of the always-on host into one row per problem.
import { NO_CLUSTER, type Alert } from '#shared/state/alert.ts'

export interface MergedAlert {
  readonly row: Alert
  readonly local?: Alert
  readonly remote?: Alert
}

/** Each installation's alerts about Swarmdeck itself describe only that installation. */
export const isSameProblem = (one: Alert, other: Alert): boolean =>
  one.connectionId !== NO_CLUSTER && one.key === other.key

export const isOpen = ({ endedAt }: Alert): boolean => endedAt === null

/** SQLite reuses the IDs of deleted alerts, and so does a reinstalled host. */
export const identifyAlert = ({ id, since }: Alert): string => `${id} ${since}`

const startsBeforeEndOf = ({ since }: Alert, { endedAt }: Alert): boolean =>
  endedAt === null || since <= endedAt

/** Both lists and the result have the open alerts first, and then the newest first. */
export function mergeAlerts(localAlerts: readonly Alert[], hostAlerts: readonly Alert[]): MergedAlert[] {
  const unmatched = new Set(hostAlerts)
  const merged = localAlerts.map((local): MergedAlert => {
    const remote = hostAlerts.find(
      (each) =>
        isSameProblem(local, each) &&
        unmatched.has(each) &&
        startsBeforeEndOf(local, each) &&
        startsBeforeEndOf(each, local),
    )
    if (remote === undefined) return { row: local, local }
    unmatched.delete(remote)
    if (!isOpen(local)) return { row: remote, local, remote }
    // The local text stays current while the host is away.
    const since = remote.since < local.since ? remote.since : local.since
    return { row: { ...local, since, isHostFailure: remote.isHostFailure }, local, remote }
  })
  return [...merged, ...[...unmatched].map((remote) => ({ row: remote, remote }))].sort(
    ({ row: one }, { row: other }) =>
      Number(isOpen(other)) - Number(isOpen(one)) ||
      Date.parse(other.endedAt ?? other.since) - Date.parse(one.endedAt ?? one.since),
  )
}

/** The host may confirm a recovery this much later than this computer. */
const RECOVERY_LAG_MS = 2 * 60_000

export function isOpenOnlyOnHost({ row, local, remote }: MergedAlert, now: number): boolean {
  if (row !== remote || !isOpen(row)) return false
  return (
    row.isHostFailure === true ||
    !local?.endedAt ||
    Math.abs(now - Date.parse(local.endedAt)) >= RECOVERY_LAG_MS
  )
}
