// Reads and changes the location of a network share: its server and its path.
import { z } from 'zod'
import { parseJsonLabel } from '../swarm/jsonLabel.ts'
import { mountOption, shareAddress, volumeKind } from './shareOptions.ts'
import { maskOptions } from './volumeOptions.ts'
import { SHARE_LOCATION, shareMove, type ShareMove } from '../model/data/networkShare.ts'

type Options = Readonly<Record<string, string>>

/** The normalized address of an NFS or CIFS volume, as in `nas:/srv/data` or `//nas/team`. Null for other volumes. */
export function shareOf(driver: string, options: Readonly<Record<string, string>>): string | null {
  const kind = volumeKind(driver, options)
  const address = shareAddress(options)
  if (address === null || (kind !== 'nfs' && kind !== 'cifs')) return null
  if (kind === 'cifs') {
    // Server and share names are case-insensitive; folders within the share may not be.
    const [server = '', share = '', ...folders] = segments(address.replaceAll('\\', '/'))
    return `//${[server.toLowerCase(), share.toLowerCase(), ...folders].join('/')}`
  }
  const [, server = '', path = ''] = /^(.*?):(\/.*)$/.exec(address) ?? []
  if (path === '') return address
  return `${server.replaceAll(/[[\]]/g, '').toLowerCase()}:/${segments(path).join('/')}`
}

const segments = (path: string): string[] => path.split('/').filter((each) => each !== '' && each !== '.')

/** Like `shareOf`, but uses the server that the kernel connects to: `addr` overrides the server in `device`. */
export function locationOf(options: Options, driver = options['driver'] || 'local'): string | null {
  const address = shareOf(driver, options)
  // With a template, each task has its own location.
  if (address === null || address.includes('{{')) return null
  const server = mountOption(options, 'addr')?.replaceAll(/[[\]]/g, '').toLowerCase()
  return server ? withServer(address, server) : address
}

export function splitLocation(location: string) {
  const [, cifsServer, share, server = cifsServer ?? '', path = share ?? ''] =
    SHARE_LOCATION.exec(location) ?? []
  return { kind: cifsServer === undefined ? 'nfs' : 'cifs', server, path }
}

export function withServer(location: string, server: string): string {
  const { kind, path } = splitLocation(location)
  if (path === '') return location
  return kind === 'cifs' ? `//${server}${path}` : `${server}:${path}`
}

/** Points driver options at a location. The other mount options and their order stay the same. */
export function withLocation(options: Options, location: string): Record<string, string> {
  const { kind, server, path } = splitLocation(location)
  const { type = kind, device = ':', o = '' } = options
  const hasAddress = mountOption(options, 'addr') !== null
  const host = server.includes(':') ? `[${server}]` : server
  // The kernel reads a CIFS server's IP address from the device, but Docker resolves a name only in `addr`.
  const needsAddress = kind === 'nfs' || !/^[\d.]+$/.test(server)
  return {
    ...options,
    type: volumeKind('local', options) === kind ? type : kind,
    device: kind === 'cifs' ? location : `${/^(?::|\/\/)/.test(device) ? '' : host}:${path}`,
    o: hasAddress
      ? o.replace(/(^|,)\s*addr=[^,]*/, `$1addr=${server}`)
      : [needsAddress ? `addr=${server}` : '', o].filter(Boolean).join(','),
  }
}

/** The move that gives a volume these options. Undefined if they are not those of a share. */
export const toShareMove = (name: string, options: Options): ShareMove | undefined =>
  shareMove.safeParse({ name, location: locationOf(options), mountOptions: maskOptions(options)['o'] }).data

/** Marks a service that `volume.relocate` has stopped, and lists its moves with masked passwords. */
export const RELOCATING_LABEL = 'swarmdeck.stopped.relocating'

/** @param mounted the service's volumes. Anyone who can deploy a service can set the label, so no others count. */
export function readUnfinishedMoves(
  labels: Readonly<Record<string, unknown>>,
  mounted: readonly string[],
): ShareMove[] {
  const label = labels[RELOCATING_LABEL]
  const moves = typeof label === 'string' ? parseJsonLabel(z.array(shareMove), label) : null
  return moves?.filter(({ name }) => mounted.includes(name)) ?? []
}
