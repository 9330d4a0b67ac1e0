// Chooses the MTU for the setup's overlay networks, based on the MTU of the servers' network interfaces.
import type { MachineCheck } from '../../../shared/model/setup/setup.ts'
import { getInterfaceMtu } from './probe/findings/network.ts'
import type { RunSpec } from './setupDocument.ts'

const DEFAULT_MTU_BYTES = 1500

/**
 * Returns the smallest MTU among the servers, or null if all servers support Docker's default of 1500.
 * @param advertised each server's advertised address, by server ID. Overlay traffic uses the network
 * interface that has this address.
 */
export function findReducedMtu(
  checks: readonly MachineCheck[],
  advertised: ReadonlyMap<string, string>,
): number | null {
  const minMtu = Math.min(
    ...checks.flatMap(({ machineId, facts }) =>
      facts === null ? [] : (getInterfaceMtu(facts, advertised.get(machineId)) ?? []),
    ),
  )
  return minMtu < DEFAULT_MTU_BYTES ? minMtu : null
}

/** Driver options for POST /networks/create. The overlay driver subtracts its overhead from this MTU. */
export const overlayOptions = ({ mtu }: Pick<RunSpec, 'mtu'>): Readonly<Record<string, string>> =>
  mtu === null ? {} : { 'com.docker.network.driver.mtu': String(mtu) }
