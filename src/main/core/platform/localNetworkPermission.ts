// macOS 15 and later block an app from the local network until the user allows access. A blocked connection
// fails with EHOSTUNREACH, even though ssh to the same host works in Terminal.
import { isInRange, isLanAddress } from '#shared/network/addresses.ts'

const HINT =
  'macOS may be blocking access to the local network. In System Settings ▸ Privacy & Security ▸ Local Network, turn on Swarmdeck, or the terminal or editor that started it. Then try again. If access is already allowed, check the address and the VPN.'

/** Returns a hint if a missing macOS Local Network permission may have caused this socket error. */
export const localNetworkHint = (error: unknown, platform: NodeJS.Platform): string | undefined =>
  platform === 'darwin' && isLocalHostUnreachable(error) ? HINT : undefined

function isLocalHostUnreachable(error: unknown): boolean {
  // If a hostname resolves to several addresses, Node reports one error per address.
  if (error instanceof AggregateError) return error.errors.some(isLocalHostUnreachable)
  if (!(error instanceof Error && 'code' in error && error.code === 'EHOSTUNREACH')) return false
  const address = 'address' in error ? String(error.address) : ''
  return isLanAddress(address) || isInRange(address, 'linkLocal')
}
