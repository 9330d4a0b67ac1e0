// Where volumes lie that are made of a share or a folder: two with other options may show the same files. Pure.
import { shareAddress, volumeKind } from '../../../shared/storage/shareOptions.ts'

export interface MadeOf {
  readonly driver: string
  readonly options: Readonly<Record<string, string>>
}

/** The same for two that surely show the same files; null for one whose files are its own and go with it. */
export function placeOf({ driver, options }: MadeOf): string | null {
  const kind = volumeKind(driver, options)
  const address = shareAddress(options)
  if (address === null || !['nfs', 'cifs', 'bind'].includes(kind)) return null
  // `NAS:/srv//data/` is `nas:/srv/data`; a folder on a server may differ from another by its capitals alone.
  const [, server = '', path = ''] = /^((?:\/\/)?[^/]*)(.*)$/.exec(address) ?? []
  return `${kind} ${server.toLowerCase()}${`${path}/`.replaceAll(/\/+/g, '/')}`
}

/**
 * How the place of `to` lies to that of `from`. `apart` is also said of one server under two names: only the node that
 * mounts both can tell then.
 */
export function placedTo(from: MadeOf, to: MadeOf): 'same' | 'within' | 'around' | 'apart' {
  const [old, next] = [placeOf(from), placeOf(to)]
  if (old === null || next === null) return 'apart'
  if (old === next) return 'same'
  if (next.startsWith(old)) return 'within'
  return old.startsWith(next) ? 'around' : 'apart'
}
