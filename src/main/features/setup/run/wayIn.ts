// The way into the swarm at this moment: a token, and the managers to go to with it.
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
  /** What is to be said of it; empty in the usual case. */
  readonly remark: string
}

/**
 * For a machine that is not in. GET /swarm and /nodes: the token is read at this moment, and where to go with it.
 * Errors: `swarm.noQuorum` and the like.
 */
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
 * Before a manager joins: waits, for ten seconds at most, until one that has just come is settled. This run's own are, for
 * the next one begins only once all reach each other. Throws where the user stops the run meanwhile.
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
        const detail = `Waits until ${names.join(', ')} ${names.length === 1 ? 'is' : 'are'} settled`
        context.say(detail, detail === told ? [] : [detail])
        told = detail
      },
    )
  } catch (error) {
    stop.throwIfAborted()
    throw error
  }
}

/** Those that answer, the leader first. */
function managerAddresses(
  nodes: readonly SwarmNode[],
  asked: Pick<Standing, 'nodeId' | 'nodeAddress'>,
): string[] {
  return nodes
    .flatMap((node) => {
      const { id, manager, address } = node
      if (manager?.reachability !== 'reachable') return []
      // One that was restored on another machine goes on giving the address of the first.
      const old = id === asked.nodeId ? oldAddressOf(node, asked.nodeAddress) : null
      if (old !== null) return [{ leader: manager.leader, own: old.now }]
      // A leader may give the address it listens on instead of one to reach it at.
      const own = manager.address.startsWith('0.0.0.0') ? `${address}:2377` : manager.address
      return [{ leader: manager.leader, own }]
    })
    .sort((a, b) => Number(b.leader) - Number(a.leader))
    .map(({ own }) => own)
}
