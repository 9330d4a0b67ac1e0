// Picks the node that helps update a manager's address: another manager, or a temporarily promoted worker.
import { isIP } from 'node:net'
import { AppError } from '../../../shared/errors.ts'
import type { ActionOf } from '../../../shared/actions/index.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { OldAddress } from '../../../shared/model/swarm.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { hostOf } from '../../core/state/savedAddresses.ts'
import { readStanding } from '../../core/docker/membership.ts'
import { getNode, listNodes } from '../../core/state/read/nodes.ts'
import { oldAddresses, reachOf } from '../nodes/index.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { detourTool } from './detour.ts'

export type RenewAction = ActionOf<'swarm.renewAddress'>

export interface RenewScene {
  readonly old: OldAddress
  /** The ID of the connected node. */
  readonly connected: string
  readonly helper: Pick<SwarmNode, 'id' | 'hostname'>
  /** True if the helper is a worker that is promoted only for this operation. */
  readonly forTheTime: boolean
}

/** Shows only the first reason, because they are usually the same. */
const inShort = ([first = '', ...more]: readonly string[]): string =>
  more.length === 0 ? first : `${first} ${more.length} more also failed.`

const rankOf = ({ manager, state, availability }: SwarmNode): number =>
  (manager === null ? 2 : 0) + (state === 'ready' ? 0 : 4) + (availability === 'active' ? 0 : 1)

/** Throws `swarm.oldAddress` if no node can help, or `engine.conflict` if the address is already current. */
export async function readRenewScene(
  engine: Engine,
  action: RenewAction,
  tools: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<RenewScene> {
  const [{ nodeId }, node, nodes, all] = await Promise.all([
    readStanding(engine, signal),
    getNode(engine, action.node, signal),
    listNodes(engine, signal),
    oldAddresses(engine, tools, signal),
  ])
  const old = all.find((each) => each.nodeId === node.id)
  if (old === undefined || nodeId === null) {
    throw new AppError('engine.conflict', `${node.hostname} already advertises its current address.`, {
      hint: 'No update is needed.',
    })
  }
  if (isIP(hostOf(old.told)) === 0 || isIP(hostOf(old.now)) === 0) {
    throw new AppError('engine.invalid', `${old.told} or ${old.now} is not an IP address.`)
  }
  const helpers = nodes
    .filter(({ id, manager }) => id !== node.id && manager?.reachability !== 'unreachable')
    .sort((a, b) => rankOf(a) - rankOf(b))
  const failures: string[] = []
  for (const each of helpers) {
    const forTheTime = each.manager === null
    if (each.id === nodeId) return { old, connected: nodeId, helper: each, forTheTime }
    const why = await unfit(each.id, forTheTime)
    if (why === null) return { old, connected: nodeId, helper: each, forTheTime }
    failures.push(`${each.hostname}: ${why}`)
  }
  throw failures.length === 0
    ? new AppError('swarm.oldAddress', `Updating the address of ${node.hostname} requires a second node.`, {
        hint: 'Add a worker first, using the join command on the Cluster page.',
      })
    : new AppError(
        'swarm.oldAddress',
        `No other node can be used to update the address of ${node.hostname}. ${inShort(failures)}`,
        {
          hint: 'Open one of those nodes and fix its connection. On a worker, Swarmdeck also needs root access.',
        },
      )

  /** Returns the reason that a node cannot be the helper, or null if it can. */
  async function unfit(id: string, forTheTime: boolean): Promise<string | null> {
    const reach = await reachOf(tools, id, signal)
    if (reach.kind === 'failed') return reach.error.message
    if (!forTheTime) return null
    try {
      const shell = await (await tools.nodeHost(id, signal)).shell(signal)
      const { code } = await shell.run(`command -v ${detourTool(old?.told ?? '')}`, { signal, asRoot: true })
      return code === 0 ? null : 'iptables is not installed.'
    } catch (error) {
      if (!(error instanceof AppError) || signal.aborted) throw error
      return error.message
    }
  }
}
