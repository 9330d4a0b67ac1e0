// To update a manager's address, Swarmdeck demotes the manager and promotes it again. A second node, the
// helper, must manage the swarm in between. This module picks the helper: either another manager, or a worker
// that is temporarily promoted.
import { isIP } from 'node:net'
import { AppError } from '#shared/errors.ts'
import type { ActionOf } from '#shared/actions/index.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { OldAddress } from '#shared/model/swarm/swarm.ts'
import type { Engine } from '#core/docker/engine.ts'
import { hostOf } from '#core/docker/membership/savedSwarmAddresses.ts'
import { readMembership } from '#core/docker/membership/swarmMembership.ts'
import { getNode, listNodes } from '#core/state/read/nodes.ts'
import { findStaleAddresses, checkReachability } from '../../nodes/index.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { iptablesBinary } from './redirectOldManagerAddress.ts'

export type RenewAction = ActionOf<'swarm.renewAddress'>

export interface RenewContext {
  readonly old: OldAddress
  /** The ID of the connected node. */
  readonly connected: string
  readonly helper: Pick<SwarmNode, 'id' | 'hostname'>
  /** True if `helper` is a worker that is temporarily promoted to manager for this operation. */
  readonly isTemporary: boolean
}

/** Shows only the first failure, because all nodes usually fail for the same reason. */
const summarizeFailures = ([first = '', ...more]: readonly string[]): string =>
  more.length === 0
    ? first
    : `${first} The check also failed on ${more.length} other ${more.length === 1 ? 'node' : 'nodes'}.`

const rankOf = ({ manager, state, availability }: SwarmNode): number =>
  (manager === null ? 2 : 0) + (state === 'ready' ? 0 : 4) + (availability === 'active' ? 0 : 1)

/**
 * Throws AppError `swarm.oldAddress` if no second node is available for the update.
 * Throws AppError `engine.conflict` if the address is already current.
 */
export async function readRenewContext(
  engine: Engine,
  action: RenewAction,
  tools: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<RenewContext> {
  const [{ nodeId }, node, nodes, staleAddresses] = await Promise.all([
    readMembership(engine, signal),
    getNode(engine, action.node, signal),
    listNodes(engine, signal),
    findStaleAddresses(engine, tools, signal),
  ])
  const old = staleAddresses.find((each) => each.nodeId === node.id)
  if (old === undefined || nodeId === null) {
    throw new AppError('engine.conflict', `${node.hostname} already advertises its current address.`, {
      hint: 'No update is needed.',
    })
  }
  if (isIP(hostOf(old.told)) === 0 || isIP(hostOf(old.now)) === 0) {
    throw new AppError(
      'engine.invalid',
      `The old address (${old.told}) or the new address (${old.now}) is not an IP address.`,
    )
  }
  const helpers = nodes
    .filter(({ id, manager }) => id !== node.id && manager?.reachability !== 'unreachable')
    .sort((a, b) => rankOf(a) - rankOf(b))
  const failures: string[] = []
  for (const each of helpers) {
    const isTemporary = each.manager === null
    if (each.id === nodeId) return { old, connected: nodeId, helper: each, isTemporary }
    const problem = await checkHelper(each.id, isTemporary)
    if (problem === null) return { old, connected: nodeId, helper: each, isTemporary }
    failures.push(`${each.hostname}: ${problem}`)
  }
  throw failures.length === 0
    ? new AppError('swarm.oldAddress', `Updating the address of ${node.hostname} requires a second node.`, {
        hint: 'Add a worker first, with Nodes ▸ Add a node.',
      })
    : new AppError(
        'swarm.oldAddress',
        `Updating the address of ${node.hostname} requires a second node, but none is usable. ${summarizeFailures(failures)}`,
        {
          hint: 'Open another node’s page and fix the connection to that node. If that node is a worker, Swarmdeck also needs root access.',
        },
      )

  /**
   * Checks whether a node can act as the helper manager during the address update. Returns null if it can,
   * and otherwise the reason.
   */
  async function checkHelper(id: string, isTemporary: boolean): Promise<string | null> {
    const reachability = await checkReachability(tools, id, signal)
    if (reachability.kind === 'failed') return reachability.error.message
    if (!isTemporary) return null
    try {
      const shell = await (await tools.nodeHost(id, signal)).shell(signal)
      const { code } = await shell.run(`command -v ${iptablesBinary(old?.told ?? '')}`, {
        signal,
        asRoot: true,
      })
      return code === 0 ? null : 'iptables is not installed.'
    } catch (error) {
      if (!(error instanceof AppError) || signal.aborted) throw error
      return error.message
    }
  }
}
