// Finds the MTU that overlay networks need if they lose large packets with Docker's default.
import type { MachineCheck } from '#shared/model/setup/setup.ts'
import { getInterfaceMtu } from './probe/findings/network.ts'

export const DEFAULT_MTU_BYTES = 1500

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

/** The overlay driver subtracts its overhead from this option's value. */
export const MTU_OPTION = 'com.docker.network.driver.mtu'
