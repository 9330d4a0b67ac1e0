// A manager whose machine came back with another address (DHCP, a moved VM) goes on advertising the old one, and all nodes
// look for it there. Its engine does not notice; its machine knows.
import { isIP } from 'node:net'
import { AppError } from '../../../../shared/errors.ts'
import type { GoneAddress } from '../../../../shared/model/swarm.ts'
import { forceNewCommand } from '../../../../shared/actions/cluster.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import type { Host } from '../../../core/hosts/host.ts'
import { hostOf, portOf, withHost } from '../../../core/state/savedAddresses.ts'
import { machineAddresses } from '../../../core/hosts/machineAddresses.ts'
import { readStanding } from '../../../core/docker/membership.ts'

/** Exits with 0 where something answers. Whoever has neither of these cannot tell. */
const knock = (host: string, port: string): string =>
  `if command -v bash >/dev/null; then timeout 3 bash -c 'exec 3<>/dev/tcp/${host}/${port}' 2>/dev/null
  elif command -v nc >/dev/null; then nc -z -w 3 ${host} ${port} 2>/dev/null; fi`

/**
 * GET /info, and the addresses of the machine itself. Null where it has the one that it advertises, where that is answered from
 * elsewhere (a public address in front of a NAT), and where its machine cannot be asked.
 */
export async function goneAddress(
  engine: Engine,
  host: Pick<Host, 'shell'>,
  signal: AbortSignal,
): Promise<GoneAddress | null> {
  const { name, nodeId, nodeAddress, manager, managers } = await readStanding(engine, signal)
  const told = managers.find((each) => each.nodeId === nodeId)?.address ?? withHost(nodeAddress, '2377')
  if (!manager || isIP(nodeAddress) === 0) return null
  const own = await machineAddresses(host, signal)
  const [now] = own
  if (now === undefined || own.includes(nodeAddress)) return null
  const shell = await host.shell(signal)
  const { code } = await shell.run(knock(nodeAddress, portOf(told)), { signal })
  return code === 0
    ? null
    : { name, old: hostOf(told), now, commands: renewal(name, now, managers.length > 1) }
}

/** @param others whether other managers can take it in again */
const renewal = (name: string, now: string, others: boolean): string[] =>
  others
    ? [
        '# on another manager',
        `docker node demote ${name}`,
        `# on ${name}, then join again with --advertise-addr ${now}`,
        'docker swarm leave --force',
      ]
    : [`# on ${name}`, forceNewCommand(now)]

/** @throws AppError `swarm.oldAddress` where a join line would lead nowhere */
export function refuseGoneAddress(gone: GoneAddress | null): void {
  if (gone === null) return
  const { name, old, now, commands } = gone
  throw new AppError(
    'swarm.oldAddress',
    `${name} still advertises the old address ${old}, which it no longer has: no machine could join there.`,
    {
      hint: `Give ${name} that address again, or renew it: ${commands.filter((line) => !line.startsWith('#')).join('; ')}`,
      details: { old, now },
    },
  )
}
