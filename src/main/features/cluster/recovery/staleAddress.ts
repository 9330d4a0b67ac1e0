// If a manager's IP address changes (DHCP, a moved VM), the manager keeps advertising the old address, and
// other nodes cannot reach it. Docker does not notice, so this module compares the advertised address with
// the host's interfaces.
import { AppError } from '#shared/errors.ts'
import type { LostAddress } from '#shared/model/swarm/swarm.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { Host } from '#core/hosts/host.ts'
import { portOf, joinHostPort } from '#core/docker/membership/savedSwarmAddresses.ts'
import { describeAddressFix, findLostAddress, listAddressCommands } from '#core/hosts/lostAddress.ts'
import { readMembership } from '#core/docker/membership/swarmMembership.ts'
import { readClusterInfo } from '#core/state/read/clusterInfo.ts'

/**
 * Detects whether the manager advertises an address that its host no longer has. An address that still
 * responds, such as a public address behind NAT, is not stale. Returns null if the address is fine or the
 * host cannot be inspected.
 */
export async function findStaleAddress(
  engine: Engine,
  host: Pick<Host, 'shell'>,
  signal: AbortSignal,
): Promise<LostAddress | null> {
  const { name, nodeId, nodeAddress, manager, managers } = await readMembership(engine, signal)
  const advertised =
    managers.find((each) => each.nodeId === nodeId)?.address ?? joinHostPort(nodeAddress, '2377')
  const lost = manager ? await findLostAddress(host, nodeAddress, portOf(advertised), signal) : null
  if (lost === null) return null
  const hasOtherManagers = managers.length > 1
  const autolock = !hasOtherManagers && (await readClusterInfo(engine, signal)).autolock
  return { name, ...lost, commands: listAddressCommands(name, lost.now, { hasOtherManagers, autolock }) }
}

/** Throws AppError `swarm.oldAddress` if the manager advertises a stale address, because the join command would not work. */
export function assertAddressCurrent(stale: LostAddress | null): void {
  if (stale === null) return
  const { name, old, now } = stale
  throw new AppError(
    'swarm.oldAddress',
    `No node can join, because ${name} still advertises its previous address, ${old}.`,
    { hint: describeAddressFix(stale), details: { old, now } },
  )
}
