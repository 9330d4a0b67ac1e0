// Compares the locations of share and bind volumes. Volumes with different options can point to the same files.
import { shareAddress, volumeKind } from '../../../shared/storage/shareOptions.ts'

export interface DriverConfig {
  readonly driver: string
  readonly options: Readonly<Record<string, string>>
}

/** Returns a normalized location, equal for volumes that point to the same files. Null unless it is a share or bind volume. */
export function getVolumeLocation({ driver, options }: DriverConfig): string | null {
  const kind = volumeKind(driver, options)
  const address = shareAddress(options)
  if (address === null || !['nfs', 'cifs', 'bind'].includes(kind)) return null
  // Normalize `NAS:/srv//data/` to `nas:/srv/data`. Only the server name is case-insensitive.
  const [, server = '', path = ''] = /^((?:\/\/)?[^/]*)(.*)$/.exec(address) ?? []
  return `${kind} ${server.toLowerCase()}${`${path}/`.replaceAll(/\/+/g, '/')}`
}

/**
 * Returns where `to` is relative to `from`. Returns `apart` if they use different names for the same server,
 * because only mounting both volumes would reveal that they overlap.
 */
export function compareLocations(
  from: DriverConfig,
  to: DriverConfig,
): 'same' | 'within' | 'around' | 'apart' {
  const [old, next] = [getVolumeLocation(from), getVolumeLocation(to)]
  if (old === null || next === null) return 'apart'
  if (old === next) return 'same'
  if (next.startsWith(old)) return 'within'
  return old.startsWith(next) ? 'around' : 'apart'
}
