// Combines the backup lists of this computer and the always-on host.
import {
  dataWithBackups,
  type BackupOverview,
  type DataWithBackups,
  type DestinationState,
} from '#shared/storage/backupOverview.ts'
import { toWindowName, type Directory } from './destinationDirectory.ts'

export interface HostSide {
  readonly host: string
  readonly directory: Directory
  /** False if the host's rows are missing or outdated. */
  readonly isCurrent: boolean
}

/** A destination that both sides have is shown as the host sees it, because the host runs its rules. */
export const mergeDestinations = ({ host, directory, isCurrent }: HostSide): DestinationState[] =>
  directory.flatMap(({ name, local, remote }) => {
    if (remote === undefined) return local ?? []
    return {
      ...(isCurrent ? remote : (local ?? remote)),
      place: (local ?? remote).place,
      name,
      host,
      isHostOnly: local === undefined,
    }
  })

/** Lists each backup or cluster definition once, newest first. */
export function mergeStored<T extends { destination: string; path: string; createdAt: string }>(
  local: readonly T[],
  remote: readonly T[],
  { host, directory, isCurrent }: HostSide,
): T[] {
  const renamed = remote.map((each) => ({
    ...each,
    destination: toWindowName(directory, each.destination, host),
  }))
  // A side that cannot read a shared destination may still list backups that were deleted since.
  const sideToIgnore = (destination: string): 'local' | 'remote' | null => {
    const entry = directory.find(({ name }) => name === destination)
    if (entry?.local === undefined || entry.remote === undefined) return null
    if (isCurrent && entry.remote.problem === null) return 'local'
    return entry.local.problem === null ? 'remote' : null
  }
  const all = [
    ...local.filter(({ destination }) => sideToIgnore(destination) !== 'local'),
    ...renamed.filter(({ destination }) => sideToIgnore(destination) !== 'remote'),
  ]
  return [...new Map(all.map((each) => [`${each.destination}/${each.path}`, each])).values()].sort((a, b) =>
    b.createdAt.localeCompare(a.createdAt),
  )
}

const keyOf = ({ cluster, otherSwarmId, dataId }: DataWithBackups): string =>
  JSON.stringify([otherSwarmId ?? cluster, dataId])
/**
 * The schema lists the worst state first. A side without a schedule ranks after `backedUp`, because the
 * other side may have a schedule or a newer backup.
 */
function rankOf({ state, isUnscheduled }: DataWithBackups): number {
  const { options } = dataWithBackups.shape.state
  return isUnscheduled === true ? options.indexOf('backedUp') + 0.5 : options.indexOf(state)
}

export function mergeOverviews(
  local: BackupOverview,
  remote: readonly DataWithBackups[],
  side: HostSide,
): BackupOverview {
  const localRows = new Map(local.data.map((each) => [keyOf(each), each]))
  const remoteRows = new Map(remote.map((each) => [keyOf(each), each]))
  const data = [...new Map([...remoteRows, ...localRows])].flatMap(([key, row]): DataWithBackups[] => {
    const [here, there] = [localRows.get(key), remoteRows.get(key)]
    const copies = mergeStored(here?.copies ?? [], there?.copies ?? [], side)
    if (copies.length === 0 && (row.state === 'unused' || (here === undefined && !side.isCurrent))) return []
    // An absent host may have made a newer backup since it reported its status.
    const isSuperseded =
      !side.isCurrent && (here?.copies[0]?.createdAt ?? '') > (there?.copies[0]?.createdAt ?? '')
    const rows = [isSuperseded ? undefined : there, here].filter((each) => each !== undefined)
    const paths = new Set(copies.map(({ path }) => path))
    // A side without backups says nothing about the backups of the other side.
    const [worst] = rows
      .filter((each) => each.copies.some(({ path }) => paths.has(path)))
      .sort((a, b) => rankOf(a) - rankOf(b))
    const { state, why, isUnscheduled } = worst ?? there ?? row
    const isUnknown =
      state === 'backedUp' ? !side.isCurrent || copies.length === 0 : state === 'none' && !side.isCurrent
    const { lastTest } = rows.find((each) => each.copies[0]?.path === copies[0]?.path) ?? row
    return [
      {
        ...row,
        copies,
        lastTest,
        isUnscheduled,
        ...(isUnknown ? { state: 'unknown', why: null } : { state, why }),
      },
    ]
  })
  return {
    ...local,
    data,
    destinations: mergeDestinations(side),
    ...(!side.isCurrent && { missingHost: side.host }),
  }
}
