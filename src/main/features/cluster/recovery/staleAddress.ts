// If a manager's IP address changes (DHCP, a moved VM), the manager keeps advertising the old address, and
// other nodes cannot reach it. Docker does not notice, so this module compares the advertised address with
// the host's interfaces.
import { AppError } from '../../../../shared/errors.ts'
import type { LostAddress } from '../../../../shared/model/swarm/swarm.ts'
import { forceNewCommand } from '../../../../shared/actions/cluster.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import type { Host } from '../../../core/hosts/host.ts'
import { portOf, joinHostPort } from '../../../core/docker/savedSwarmAddresses.ts'
import { findLostAddress } from '../../../core/hosts/lostAddress.ts'
import { readMembership } from '../../../core/docker/swarmMembership.ts'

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
  return lost && { name, ...lost, commands: fixCommands(name, lost.now, managers.length > 1) }
}

const fixCommands = (name: string, now: string, hasOtherManagers: boolean): string[] =>
  hasOtherManagers
    ? [
        '# on another manager',
        `docker node demote ${name}`,
        `# on ${name}: leave, then rejoin with --advertise-addr ${now}`,
        'docker swarm leave --force',
      ]
    : [`# on ${name}`, forceNewCommand(now)]

/** Throws AppError `swarm.oldAddress` if the manager advertises a stale address, because the join command would not work. */
export function assertAddressCurrent(stale: LostAddress | null): void {
  if (stale === null) return
  const { name, old, now, commands } = stale
  throw new AppError(
    'swarm.oldAddress',
    `No node can join, because ${name} still advertises its previous address, ${old}.`,
    {
      hint: `Assign the old address to ${name} again, or update the advertised address: ${commands.filter((line) => !line.startsWith('#')).join('; ')}`,
      details: { old, now },
    },
  )
}
