// The listen and advertise addresses that Docker saves in `swarm/docker-state.json`.
import { z } from 'zod'
import { jsonOf } from '../platform/jsonOf.ts'

const saved = z.object({
  ListenAddr: z.string().catch(''),
  AdvertiseAddr: z.string().catch(''),
  DataPathAddr: z.string().catch(''),
})

export interface SavedAddresses {
  /** As in `0.0.0.0:2377`; empty if unknown. */
  readonly listen: string
  /** As in `10.0.0.11:2377`. */
  readonly advertise: string
  readonly dataPath: string
}

/** Null if the text is not a valid state file. */
export function savedAddresses(text: string): SavedAddresses | null {
  const found = saved.safeParse(jsonOf(text))
  if (!found.success) return null
  const { ListenAddr: listen, AdvertiseAddr: advertise, DataPathAddr: dataPath } = found.data
  return { listen, advertise, dataPath }
}

/** Turns `10.0.0.11:2377` into `10.0.0.11`, and `[::1]:2377` into `::1`. */
export function hostOf(address: string): string {
  const bracketed = /^\[([^\]]*)\]/.exec(address)?.[1]
  if (bracketed !== undefined) return bracketed
  return address.split(':').length > 2 ? address : address.replace(/:\d*$/, '')
}

/** Puts IPv6 addresses in brackets, as in `[::1]:2377`. */
export const withHost = (host: string, port: string): string =>
  host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`

const swarmPort = '2377'
export const portOf = (address: string): string =>
  /^(?:\[[^\]]*\]|[^:]*):(\d+)$/.exec(address)?.[1] ?? swarmPort

/** Prefers the requested address, then the previous one, then the default route's. Null if the host has none. */
export const advertised = (
  asked: string | undefined,
  before: string,
  own: readonly string[],
): string | null => asked ?? (own.includes(before) ? before : (own[0] ?? null))

/** If this host does not have the saved listen address, listens on all interfaces with the same port. */
export function fitting(kept: SavedAddresses, own: readonly string[], advertise: string): SavedAddresses {
  const has = (address: string): boolean => own.includes(hostOf(address))
  const isAnywhere = ['', '0.0.0.0', '::'].includes(hostOf(kept.listen))
  return {
    listen:
      kept.listen !== '' && (isAnywhere || has(kept.listen)) ? kept.listen : `0.0.0.0:${portOf(kept.listen)}`,
    advertise,
    dataPath: kept.dataPath === '' || has(kept.dataPath) ? kept.dataPath : '',
  }
}
