// The listen and advertise addresses that Docker saves in `swarm/docker-state.json`.
import { z } from 'zod'
import { tryParseJson } from '../../platform/tryParseJson.ts'

const saved = z.object({
  ListenAddr: z.string().catch(''),
  AdvertiseAddr: z.string().catch(''),
  DataPathAddr: z.string().catch(''),
})

export interface SavedAddresses {
  /** For example `0.0.0.0:2377`. Empty if unknown. */
  readonly listen: string
  /** For example `10.0.0.11:2377`. */
  readonly advertise: string
  readonly dataPath: string
}

/** Null if the text is not a valid state file. */
export function parseSavedAddresses(text: string): SavedAddresses | null {
  const found = saved.safeParse(tryParseJson(text))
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
export const joinHostPort = (host: string, port: string): string =>
  host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`

const DEFAULT_SWARM_PORT = '2377'
export const portOf = (address: string): string =>
  /^(?:\[[^\]]*\]|[^:]*):(\d+)$/.exec(address)?.[1] ?? DEFAULT_SWARM_PORT

/** Adds the default swarm port if the address has no port. An empty address stays empty. */
export const withPort = (address: string): string =>
  address === '' ? '' : joinHostPort(hostOf(address), portOf(address))

/**
 * Returns the first available address, or null if there is none:
 * 1. The requested address.
 * 2. The previous address, if the host still has it.
 * 3. The address of the default interface.
 */
export const chooseAdvertiseAddress = (
  requested: string | undefined,
  before: string,
  localAddresses: readonly string[],
): string | null => requested ?? (localAddresses.includes(before) ? before : (localAddresses[0] ?? null))

/**
 * Adapts the saved addresses to this host. If the host lacks the saved listen IP, uses 0.0.0.0 with the same
 * port.
 */
export function adaptAddresses(
  stored: SavedAddresses,
  localAddresses: readonly string[],
  advertise: string,
): SavedAddresses {
  const has = (address: string): boolean => localAddresses.includes(hostOf(address))
  const isAnywhere = ['', '0.0.0.0', '::'].includes(hostOf(stored.listen))
  return {
    listen:
      stored.listen !== '' && (isAnywhere || has(stored.listen))
        ? stored.listen
        : `0.0.0.0:${portOf(stored.listen)}`,
    advertise,
    dataPath: stored.dataPath === '' || has(stored.dataPath) ? stored.dataPath : '',
  }
}
