// Matches each local backup destination to a destination on the always-on host. Destinations are compared by
// location, because their names can differ or clash.
import { stableStringify } from '#shared/util/json.ts'
import { isLoopbackHost } from '#shared/util/loopback.ts'
import type { BackupDestination, BackupLocation } from '#shared/model/data/backupDestination.ts'

export interface DestinationMatch {
  readonly destination: BackupDestination
  /**
   * - `found`: the always-on host already has this destination.
   * - `missing`: the destination must be added to the host.
   * - `local`: only this computer can reach the destination.
   */
  readonly state: 'found' | 'missing' | 'local'
  /** The destination's name on the always-on host. */
  readonly remoteName: string
}

/** Returns a key for comparing locations, or null if the location is local to this computer. */
function toLocationKey(place: BackupLocation): string | null {
  if (place.kind === 's3') {
    const url = URL.parse(place.url)
    return url === null || isLoopbackHost(url.hostname)
      ? null
      : stableStringify([url.origin, place.bucket, place.folder])
  }
  if (place.kind !== 'ssh' || place.endpoint.kind !== 'ssh') return null
  const hops = [...place.endpoint.jump, place.endpoint]
  if (isLoopbackHost(hops[0]?.host ?? '')) return null
  // Include the SSH user only for a path that starts with `~`, because such a path differs for each user.
  const user = place.path.startsWith('~') ? place.endpoint.user : ''
  const route = hops.map(({ host, port }) => [host.toLowerCase(), port])
  return stableStringify([route, user, place.path.replace(/\/+$/, '')])
}

/**
 * Matches each of this computer's backup destinations to a destination on the always-on host.
 * @param local each destination, with its location after SSH aliases are resolved
 */
export function matchDestinations(
  local: ReadonlyArray<{ readonly destination: BackupDestination; readonly resolved: BackupLocation }>,
  remote: readonly BackupDestination[],
): DestinationMatch[] {
  const remoteNames = new Set(remote.map(({ name }) => name))
  const usedNames = new Set([...remoteNames, ...local.map(({ destination }) => destination.name)])
  return local.map(({ destination, resolved }) => {
    const { name, encrypted, incremental = false } = destination
    const location = toLocationKey(resolved)
    if (location === null) return { destination, state: 'local', remoteName: name }
    const candidates = remote.filter(
      (each) =>
        each.encrypted === encrypted &&
        (each.incremental ?? false) === incremental &&
        toLocationKey(each.place) === location,
    )
    const found = candidates.find((each) => each.name === name) ?? candidates[0]
    if (found !== undefined) return { destination, state: 'found', remoteName: found.name }
    let remoteName = name
    if (remoteNames.has(name))
      for (let number = 2; usedNames.has(remoteName); number += 1)
        remoteName = `${name.slice(0, 55)}-${number}`
    usedNames.add(remoteName)
    return { destination, state: 'missing', remoteName }
  })
}
