// The node list shows the address that a node connects from. The other nodes send their traffic to the address
// that it advertises, which only the node itself reports.
import { isIP } from 'node:net'
import type { AdvertisedAddress } from '#shared/model/setup/networkTest.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { readMembership } from '#core/docker/membership/swarmMembership.ts'
import type { Host } from '#core/hosts/host.ts'
import { isSameNetwork } from '#core/hosts/lostAddress.ts'
import { readServerAddresses } from '#core/hosts/serverAddresses.ts'

const READ_TIMEOUT_MS = 20_000

export async function readAdvertisedAddress(host: Host, signal: AbortSignal): Promise<string | null> {
  const { nodeAddress } = await readMembership(await host.engine(signal), signal)
  return isIP(nodeAddress) === 0 ? null : nodeAddress
}

interface TestedNode {
  readonly id: string
  /** The address that the node connects from. */
  readonly address: string
  readonly host: Host | undefined
}

/** Unless `isFull` is set, asks the node only if it is new or connects from another address than before. */
export async function refreshAdvertisedAddress(
  { id: nodeId, address: source, host }: TestedNode,
  before: AdvertisedAddress | undefined,
  isFull: boolean,
  signal: AbortSignal,
): Promise<AdvertisedAddress | null> {
  if (!isFull && before?.source === source) return { nodeId, advertised: before.advertised, source }
  const advertised =
    host && (await readAdvertisedAddress(host, withTimeout(signal, READ_TIMEOUT_MS)).catch(() => null))
  if (advertised) return { nodeId, advertised, source }
  if (before === undefined || before.source === source) return before ? { ...before, move: undefined } : null
  // A node that joined without --advertise-addr follows its new address, so this is only a suspicion.
  return before.advertised === before.source ? { ...before, move: { to: source, isConfirmed: false } } : null
}

/**
 * Call this for a node that gets no traffic at its advertised address. Returns the entry with `move` set if the
 * reason is that the server no longer has that address.
 */
export async function confirmMove(
  current: AdvertisedAddress,
  before: AdvertisedAddress | undefined,
  host: Host,
  signal: AbortSignal,
): Promise<AdvertisedAddress> {
  const { advertised, source } = current
  if (advertised === source || (before?.source !== advertised && !isSameNetwork(advertised, source)))
    return current
  const addresses = await readServerAddresses(host, withTimeout(signal, READ_TIMEOUT_MS)).catch(
    (): string[] => [],
  )
  if (addresses.includes(advertised) || !addresses.includes(source)) return current
  return { ...current, source: advertised, move: { to: source, isConfirmed: true } }
}
