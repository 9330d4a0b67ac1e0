// Matches the MTU of the setup's overlay networks to the network between the servers.
import type { MachineCheck } from '../../../shared/model/setup.ts'
import { mtuAt } from './probe/findings/network.ts'
import type { RunScene } from './setupDocument.ts'

const usualMtu = 1500

/**
 * Returns the smallest MTU among the servers, or null if Docker's default fits.
 * @param advertised address by server ID. Overlay packets leave through the interface with this address.
 */
export function smallMtu(
  checks: readonly MachineCheck[],
  advertised: ReadonlyMap<string, string>,
): number | null {
  const least = Math.min(
    ...checks.flatMap(({ machineId, facts }) =>
      facts === null ? [] : (mtuAt(facts, advertised.get(machineId)) ?? []),
    ),
  )
  return least < usualMtu ? least : null
}

/** Driver options for POST /networks/create. The overlay driver subtracts its overhead from this MTU. */
export const overlayOptions = ({ mtu }: Pick<RunScene, 'mtu'>): Readonly<Record<string, string>> =>
  mtu === null ? {} : { 'com.docker.network.driver.mtu': String(mtu) }
