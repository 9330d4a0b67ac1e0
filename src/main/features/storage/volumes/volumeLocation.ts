// Compares where volumes store their files, for network shares and bind mounts. Volumes with different
// options can point to the same files.
import { shareAddress, volumeKind } from '#shared/storage/shareOptions.ts'

export interface DriverConfig {
  readonly driver: string
  readonly options: Readonly<Record<string, string>>
}

/**
 * Returns the normalized location of a network share or bind mount, so that volumes can be compared. Returns
 * null for any other volume.
 */
export function getVolumeLocation({ driver, options }: DriverConfig): string | null {
  const kind = volumeKind(driver, options)
  const address = shareAddress(options)
  if (address === null || !['nfs', 'cifs', 'bind'].includes(kind)) return null
  // Normalize `NAS:/srv//data` to `nas:/srv/data/`. Only the server name is case-insensitive.
  const [, server = '', path = ''] = /^((?:\/\/)?[^/]*)(.*)$/.exec(address) ?? []
  return `${kind} ${server.toLowerCase()}${`${path}/`.replaceAll(/\/+/g, '/')}`
}

/**
 * Compares the folders of two volumes. Returns `within` if `to` is inside `from`, and `around` if `from` is
 * inside `to`. If the volumes use different names for the same server, the result is `apart` even if the
 * folders overlap. Detecting that overlap would require mounting both volumes.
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
