// Gives each backup destination of this computer and the always-on host one name in the window.
import type { Action } from '#shared/actions/index.ts'
import type { BackupLocation } from '#shared/model/data/backupDestination.ts'
import type { DestinationState } from '#shared/storage/backupOverview.ts'
import { matchDestinations } from '../matchDestinations.ts'

export interface DirectoryEntry {
  /** The name in the window. */
  readonly name: string
  readonly local?: DestinationState | undefined
  readonly remote?: DestinationState | undefined
}
export type Directory = readonly DirectoryEntry[]

const MAX_NAME_LENGTH = 60
const MAX_HOST_LENGTH = 24

/**
 * A destination that this computer has keeps its local name. Any other is named `NAME (HOST)` even without a clash, so
 * that a name in an open dialog keeps its meaning when the other side adds or removes a namesake.
 */
export function buildDirectory(
  local: ReadonlyArray<{ readonly destination: DestinationState; readonly resolved: BackupLocation }>,
  remote: readonly DestinationState[],
  host: string,
): Directory {
  const entries = matchDestinations(local, remote).map(
    ({ destination, state, remoteName }, index): DirectoryEntry => ({
      name: destination.name,
      local: local[index]?.destination,
      remote: state === 'found' ? remote.find(({ name }) => name === remoteName) : undefined,
    }),
  )
  for (const each of remote)
    if (!entries.some((entry) => entry.remote === each))
      entries.push({ name: toWindowName(entries, each.name, host), remote: each })
  return entries
}

/** Returns the window's name for a destination of the host. An unlisted destination gets an unused name. */
export function toWindowName(directory: Directory, remoteName: string, host: string): string {
  const entry = directory.find(({ remote }) => remote?.name === remoteName)
  if (entry !== undefined) return entry.name
  for (let number = 1; ; number += 1) {
    const suffix = ` (${host.slice(0, MAX_HOST_LENGTH)}${number === 1 ? '' : ` ${number}`})`
    const name = remoteName.slice(0, MAX_NAME_LENGTH - suffix.length) + suffix
    if (!directory.some((each) => each.name === name)) return name
  }
}

export function listDestinationNames(action: Action): string[] {
  if (action.kind === 'backup.remove')
    return [...new Set(action.copies.map(({ destination }) => destination))]
  const source = action.kind === 'cluster.rebuild' ? action.scope : action
  return 'destination' in source ? [source.destination] : []
}

export function renameDestinations(action: Action, rename: (name: string) => string): Action {
  if (action.kind === 'backup.remove')
    return {
      ...action,
      copies: action.copies.map((each) => ({ ...each, destination: rename(each.destination) })),
    }
  if (action.kind === 'cluster.rebuild' && action.scope.kind !== 'node')
    return { ...action, scope: { ...action.scope, destination: rename(action.scope.destination) } }
  return 'destination' in action ? { ...action, destination: rename(action.destination) } : action
}
