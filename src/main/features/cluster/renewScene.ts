// Who can help a manager to its present address: another manager, or a worker that becomes one for that time.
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
  /** The node that the connection leads to. */
  readonly connected: string
  readonly helper: Pick<SwarmNode, 'id' | 'hostname'>
  /** It is a worker now, and is one again after. */
  readonly forTheTime: boolean
}

/** The first reason stands for all: they are mostly the same. */
const inShort = ([first = '', ...more]: readonly string[]): string =>
  more.length === 0 ? first : `${first} Nor can ${more.length} more.`

const rankOf = ({ manager, state, availability }: SwarmNode): number =>
  (manager === null ? 2 : 0) + (state === 'ready' ? 0 : 4) + (availability === 'active' ? 0 : 1)

/**
 * GET /info, /nodes; and a look at those who may help, over their links. Errors: `swarm.oldAddress` where nobody can;
 * `engine.conflict` where the manager tells its present address by now.
 */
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
    throw new AppError('engine.conflict', `${node.hostname} tells other managers its present address.`, {
      hint: 'There is nothing to renew.',
    })
  }
  if (isIP(hostOf(old.told)) === 0 || isIP(hostOf(old.now)) === 0) {
    throw new AppError('engine.invalid', `${old.told} or ${old.now} is no IP address.`)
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
    ? new AppError('swarm.oldAddress', `No other machine is in the swarm to help ${node.hostname}.`, {
        hint: 'Let one join as a worker first, with the line on the Cluster page.',
      })
    : new AppError('swarm.oldAddress', `No other machine can help ${node.hostname}. ${inShort(failures)}`, {
        hint: 'Repair the link to one of them on its page, under Machine; a worker needs root there.',
      })

  /** Why it cannot help; null where it can. */
  async function unfit(id: string, forTheTime: boolean): Promise<string | null> {
    const reach = await reachOf(tools, id, signal)
    if (reach.kind === 'failed') return reach.error.message
    if (!forTheTime) return null
    try {
      const shell = await (await tools.nodeHost(id, signal)).shell(signal)
      const { code } = await shell.run(`command -v ${detourTool(old?.told ?? '')}`, { signal, asRoot: true })
      return code === 0 ? null : 'it has no iptables.'
    } catch (error) {
      if (!(error instanceof AppError) || signal.aborted) throw error
      return error.message
    }
  }
}
