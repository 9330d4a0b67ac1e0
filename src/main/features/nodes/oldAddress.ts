// A manager's own address is part of the Raft state, and a restore on another machine leaves it as it was: whoever joins is
// sent to the old one. This finds such managers before one more joins and the majority is lost.
import { AppError } from '../../../shared/errors.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { OldAddress } from '../../../shared/model/swarm.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { hostOf, portOf, withHost } from '../../core/state/savedAddresses.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { readStanding } from '../../core/docker/membership.ts'
import { listNodes } from '../../core/state/read/nodes.ts'

const unspecific: ReadonlySet<string> = new Set(['', '0.0.0.0', '::', '127.0.0.1', '::1'])
/** For asking another manager what it advertises; milliseconds. */
const askMs = 5000

/**
 * What a manager tells others of itself, against what it advertises. Null where the two agree. Pure.
 * @param advertised the host of /info Swarm.NodeAddr on that very manager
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
 * All managers of that kind: GET /info, GET /nodes. Another manager is asked over its link only where it is heard of from
 * elsewhere than it says; one that cannot be asked passes.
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

  /** Empty where it does not answer. */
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

/** @throws AppError `swarm.oldAddress` where a manager that joins could not reach the others */
export function refuseOldAddress(old: readonly OldAddress[]): void {
  const [first] = old
  if (first === undefined) return
  const { name, told, now } = first
  throw new AppError(
    'swarm.oldAddress',
    `${name} tells managers that join its old address, ${hostOf(told)}, instead of ${hostOf(now)}. They would not reach it, and the swarm would lose its majority.`,
    { details: { forcible: true, nodeId: first.nodeId } },
  )
}
