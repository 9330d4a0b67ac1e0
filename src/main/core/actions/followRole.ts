// Follows a node that was promoted or demoted until the managers count on it, or no longer do.
import { AppError } from '../../../shared/errors.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { getNode } from '../state/read/nodes.ts'
import type { Follower, Sighting } from './sighting.ts'

type Role = SwarmNode['role']

/**
 * A node that is ready is a manager within seconds, unless the leader decides nothing for a minute and a half, as after another
 * one came in (Engine 20.10 on a busy machine); milliseconds.
 */
const patienceMs = 120_000

/**
 * GET /nodes/{id}. After two minutes, the likely cause of a stuck promotion is reported; the node's engine keeps
 * trying. @param connected the connection leads to that very node
 */
export function followRole(nodeId: string, role: Role, connected: boolean): Follower {
  let name = nodeId
  let readySince: number | null = null
  let isTold = false
  return {
    resume: () => {},
    look: async (engine, _, signal) => {
      try {
        const node = await getNode(engine, nodeId, signal)
        name = node.hostname
        // Between its last moment as a manager and its first as a worker it still tells of itself.
        if (connected && role === 'worker' && node.role === 'worker' && node.manager === null) {
          return ended('converged', blindNow(name))
        }
        const seen = roleSighting(node, role)
        if (node.state === 'ready') readySince ??= Date.now()
        const isLate = readySince !== null && Date.now() - readySince > patienceMs
        if (role === 'worker' || seen.state !== 'running' || !isLate) return seen
        const detail = shutOut(node)
        const log = isTold ? [] : [detail]
        isTold = true
        return { ...seen, detail, log }
      } catch (error) {
        if (!(error instanceof AppError)) throw error
        if (error.code === 'engine.notFound') return ended('superseded', `Someone removed ${name} meanwhile`)
        // A worker is not asked about nodes: that it refuses is what was wished for.
        if (connected && role === 'worker' && error.code === 'swarm.notManager') {
          return ended('converged', blindNow(name))
        }
        throw error
      }
    },
  }
}

function roleSighting(
  { hostname, role, state, manager }: Pick<SwarmNode, 'hostname' | 'role' | 'state' | 'manager'>,
  wanted: Role,
): Sighting {
  if (role !== wanted) {
    return ended('superseded', `Someone made ${hostname} a ${role} meanwhile`)
  }
  if (wanted === 'worker') {
    if (manager === null) return ended('converged', `${hostname} is a worker`)
    const detail = manager.leader
      ? `${hostname} hands the lead to another manager`
      : `The managers still count on ${hostname}`
    return going(detail)
  }
  if (manager?.reachability === 'reachable') return ended('converged', `${hostname} is a manager and answers`)
  if (state !== 'ready') return going(`${hostname} is ${state}; it becomes a manager once it is back`)
  return going(
    manager === null
      ? `${hostname} joins the managers`
      : `${hostname} does not answer the other managers yet`,
  )
}

/** The managers call a new one back before they take it in; until then the engine refuses to demote it. */
function shutOut({ hostname, state, manager }: SwarmNode): string {
  const now = state === 'ready' ? 'does not answer as a manager:' : `is ${state}: unless its machine is off,`
  const way =
    manager === null
      ? `and ${hostname} becomes a manager by itself; only then can it be demoted again`
      : `or demote ${hostname} again`
  return `${hostname} ${now} 2377/tcp is most likely closed to it from the managers. Open it there, ${way}`
}

const blindNow = (name: string): string => `${name} is a worker; this connection needs another manager`
const going = (detail: string): Sighting => ({ state: 'running', progress: null, detail, log: [] })
const ended = (state: 'converged' | 'superseded', detail: string): Sighting => ({
  state,
  progress: null,
  detail,
  log: [detail],
})
