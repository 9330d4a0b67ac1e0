// Reads the current join token and manager addresses.
import type { SwarmNode } from '../../../../shared/model/node.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { readJoinToken, readStanding, type Standing } from '../../../core/docker/membership.ts'
import { listNodes } from '../../../core/state/read/nodes.ts'
import { newcomersSettled, oldAddressOf } from '../../nodes/index.ts'
import type { SceneMachine } from '../setupDocument.ts'
import { mendHalfJoined } from './mendHalfJoined.ts'
import type { RunContext } from './work.ts'

export interface WayIn {
  readonly token: string
  readonly remoteAddrs: readonly string[]
  /** A suffix for the step's result. Usually empty. */
  readonly remark: string
}

/** Throws `swarm.noQuorum` or a similar error if the swarm has no leader. */
export async function findWayIn(context: RunContext, machine: SceneMachine, manager: Engine): Promise<WayIn> {
  const remark = await mendHalfJoined(context, machine, manager)
  if (machine.role === 'manager') await othersSettled(context, manager)
  const [token, nodes, asked] = await Promise.all([
    readJoinToken(manager, machine.role, context.signal),
    listNodes(manager, context.signal),
    readStanding(manager, context.signal),
  ])
  return { token, remoteAddrs: managerAddresses(nodes, asked), remark }
}

/**
 * Waits up to ten seconds for managers added outside this run to finish joining. This run's own managers have
 * already finished. Throws if the user stops the run.
 */
async function othersSettled(context: RunContext, manager: Engine): Promise<void> {
  const { scene, signal, stop } = context
  let told = ''
  try {
    await newcomersSettled(
      manager,
      AbortSignal.any([signal, stop]),
      Object.values(scene.nodeIds),
      (others) => {
        const names = others.map(({ hostname }) => hostname || 'another manager')
        const detail = `Waiting until ${names.join(', ')} ${names.length === 1 ? 'has' : 'have'} finished joining`
        context.say(detail, detail === told ? [] : [detail])
        told = detail
      },
    )
  } catch (error) {
    stop.throwIfAborted()
    throw error
  }
}

/** Lists reachable managers, starting with the leader. */
function managerAddresses(
  nodes: readonly SwarmNode[],
  asked: Pick<Standing, 'nodeId' | 'nodeAddress'>,
): string[] {
  return nodes
    .flatMap((node) => {
      const { id, manager, address } = node
      if (manager?.reachability !== 'reachable') return []
      // A manager restored on a different server keeps reporting its old address.
      const old = id === asked.nodeId ? oldAddressOf(node, asked.nodeAddress) : null
      if (old !== null) return [{ leader: manager.leader, own: old.now }]
      // A leader may report its listen address (0.0.0.0) instead of a reachable one.
      const own = manager.address.startsWith('0.0.0.0') ? `${address}:2377` : manager.address
      return [{ leader: manager.leader, own }]
    })
    .sort((a, b) => Number(b.leader) - Number(a.leader))
    .map(({ own }) => own)
}
