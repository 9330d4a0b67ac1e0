// What the overlay networks of a run are made with, so that they fit the ways between the machines. Pure.
import type { MachineCheck } from '../../../shared/model/setup.ts'
import { mtuAt } from './probe/findings/network.ts'
import type { RunScene } from './setupDocument.ts'

/** What Docker takes for granted, in bytes. */
const usualMtu = 1500

/**
 * The smallest MTU of the ways between the machines; null where Docker's own idea of it fits.
 * @param advertised by machine: overlay packets leave by the interface that has this address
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

/** Driver options of POST /networks/create. The overlay driver takes its own overhead off the MTU that is named. */
export const overlayOptions = ({ mtu }: Pick<RunScene, 'mtu'>): Readonly<Record<string, string>> =>
  mtu === null ? {} : { 'com.docker.network.driver.mtu': String(mtu) }
