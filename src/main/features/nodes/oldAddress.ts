// A manager's address is part of the Raft state, so after a restore on another server, joining managers are
// still sent to the old address. This detects the problem before a new manager joins and breaks the quorum.
import { AppError } from '../../../shared/errors.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { OldAddress } from '../../../shared/model/swarm.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { hostOf, portOf, withHost } from '../../core/state/savedAddresses.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { readStanding } from '../../core/docker/membership.ts'
import { listNodes } from '../../core/state/read/nodes.ts'

const unspecific: ReadonlySet<string> = new Set(['', '0.0.0.0', '::', '127.0.0.1', '::1'])
const askMs = 5000

/**
 * Compares a manager's address in Raft with its advertise address. Returns null if they match.
 * @param advertised Swarm.NodeAddr from that manager's own /info
 */
export function oldAddressOf(
  { id, hostname, manager }: Pick<SwarmNode, 'id' | 'hostname' | 'manager'>,
  advertised: string,
): OldAddress | null {
  const told = manager?.address ?? ''
  if (unspecific.has(hostOf(told)) || unspecific.has(advertised) || hostOf(told) === advertised) return null
  return { nodeId: id, name: hostname, told, now: withHost(advertised, portOf(told)) }
}

/**
 * Checks all managers. Another manager is contacted only if its node address differs from its Raft address.
 * Unreachable managers pass the check.
 */
export async function oldAddresses(
  engine: Engine,
  { nodeHost }: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<OldAddress[]> {
  const [{ nodeId, nodeAddress }, nodes] = await Promise.all([
    readStanding(engine, signal),
    listNodes(engine, signal),
  ])
  const found = await Promise.all(
    nodes.map(async (node) => {
      if (node.id === nodeId) return oldAddressOf(node, nodeAddress)
      return oldAddressOf(node, node.address) === null
        ? null
        : oldAddressOf(node, await advertisedBy(node.id))
    }),
  )
  return found.filter((each) => each !== null)

  /** Empty if the node does not respond. */
  async function advertisedBy(id: string): Promise<string> {
    const limit = AbortSignal.any([signal, AbortSignal.timeout(askMs)])
    try {
      return (await readStanding(await (await nodeHost(id, limit)).engine(limit), limit)).nodeAddress
    } catch (error) {
      if (signal.aborted) throw error
      return ''
    }
  }
}

/** @throws AppError `swarm.oldAddress` if a new manager would be unable to reach the others */
export function refuseOldAddress(old: readonly OldAddress[]): void {
  const [first] = old
  if (first === undefined) return
  const { name, told, now } = first
  throw new AppError(
    'swarm.oldAddress',
    `${name} still gives new managers its old address, ${hostOf(told)}, instead of ${hostOf(now)}. They would be unable to reach it, and the swarm would lose its quorum.`,
    { details: { forcible: true, nodeId: first.nodeId } },
  )
}
