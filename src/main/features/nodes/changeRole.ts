// Promote and demote: only Spec.Role changes; the managers agree on it by themselves after.
import { AppError } from '../../../shared/errors.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { readStanding } from '../../core/docker/membership.ts'
import { getNode, listNodes } from '../../core/state/read/nodes.ts'
import type { Accepted, StepTools } from '../../core/actions/accepted.ts'
import { movedMeanwhile } from '../services/index.ts'
import { engineWords } from '../../core/docker/engineRequest.ts'
import { commandsOnNode } from './nodeInCommands.ts'
import { changeNode, hostnameOf, type RawNode } from './rawNode.ts'
import { insist, type Glimpse } from '../../core/actions/steps.ts'
import { demotionOf, guardQuorum } from './quorum.ts'
import { refuseRole, type RoleAction } from './rolePreview.ts'
import { managersSettled, newcomersSettled, settling } from './settledManagers.ts'
import { pause } from '../../../shared/util/pause.ts'

/**
 * POST /nodes/{id}/update. Errors: `engine.conflict` where the role is another than `from` by now, `swarm.quorumAtRisk`
 * where a demotion would break the quorum and is not forced, or the engine itself refuses it, `swarm.lastManager`.
 */
export async function changeRole(engine: Engine, action: RoleAction, signal: AbortSignal): Promise<Accepted> {
  const { role, from, force } = action
  const [node, nodes, standing] = await Promise.all([
    getNode(engine, action.node, signal),
    listNodes(engine, signal),
    readStanding(engine, signal),
  ])
  const { id, hostname } = node
  const common = {
    target: { kind: 'node' as const, id, name: hostname },
    warnings: [],
    action: { ...action, node: hostname, from: node.role },
    commands: commandsOnNode(action, node, nodes),
  }
  refuseRole(node, from)
  if (node.role === role) {
    return { ...common, follow: { kind: 'nothing', detail: `${hostname} is a ${role} already` }, undo: null }
  }
  if (role === 'worker') {
    // What is refused is refused before the wait for managers that have just come back, too.
    await guardDemotion(engine, node, force, signal)
    await managersSettled(engine, id, signal)
    await guardDemotion(engine, node, force, signal)
  }
  await writeRole(engine, node, role, node.role, signal)
  const connected = standing.nodeId === id
  return {
    ...common,
    follow: { kind: 'roleSettles', nodeId: id, role, connected },
    // As a worker it can no longer be asked to become a manager again.
    undo:
      connected && role === 'worker'
        ? null
        : { kind: 'node.role', node: id, role: node.role, from: role, force: false },
  }
}

type Named = Pick<SwarmNode, 'id' | 'hostname'>
const lookEveryMs = 500

/**
 * The same as part of a step, over losses of the link; what the role was does not matter.
 * @returns null where the user stopped it before it was done. Errors: as `changeRole`
 */
export async function* insistOnRole(
  tools: StepTools,
  node: Named,
  role: SwarmNode['role'],
  force: boolean,
  signal: AbortSignal,
): AsyncGenerator<Glimpse, { readonly value: true } | null> {
  const isSettled = settling(node.id)
  for (;;) {
    const asked = yield* insist(tools, signal, async (engine, limit) => {
      if (role === 'worker') {
        await guardDemotion(engine, node, force, limit)
        if (!(await isSettled(engine, limit))) return false
      }
      await writeRole(engine, node, role, undefined, limit)
      return true
    })
    if (asked === null) return null
    if (asked.value) return { value: true }
    yield { detail: 'Waiting until a manager that has just come knows the others' }
    await pause(lookEveryMs, signal)
  }
}

const demoting = ({ hostname }: Named): string => `Demoting ${hostname}`

async function guardDemotion(
  engine: Engine,
  node: Named,
  force: boolean,
  signal: AbortSignal,
): Promise<void> {
  guardQuorum(demoting(node), demotionOf(await listNodes(engine, signal), node.id), force)
}

/** @param from where it is another by now, the change is refused */
async function writeRole(
  engine: Engine,
  node: Named,
  role: SwarmNode['role'],
  from: SwarmNode['role'] | undefined,
  signal: AbortSignal,
): Promise<void> {
  if (role === 'manager') await newcomersSettled(engine, signal)
  try {
    await changeNode(
      engine,
      node.id,
      (raw) => {
        const now = roleOf(raw)
        if (from !== undefined && now !== from)
          throw movedMeanwhile(`The role of ${hostnameOf(raw)}`, from, now)
        return { ...raw.Spec, Role: role }
      },
      signal,
    )
  } catch (error) {
    throw roleError(error, demoting(node))
  }
}

const roleOf = ({ Spec: { Role } }: RawNode): SwarmNode['role'] => (Role === 'manager' ? 'manager' : 'worker')

/** The engine's own guard, in the words of this one (moby/swarmkit error texts). */
function roleError(error: unknown, what: string): unknown {
  if (!(error instanceof AppError)) return error
  const words = `${error.message} ${JSON.stringify(error.details?.['engine'] ?? '')} ${engineWords(error.cause)}`
  if (/would result in a loss of quorum/i.test(words)) {
    return new AppError('swarm.quorumAtRisk', `${what} is refused by the engine: the quorum would be lost.`, {
      hint: 'Bring managers back or add one first. The engine does not do this even by force.',
      cause: error,
    })
  }
  if (/demote the last manager/i.test(words)) {
    return new AppError('swarm.lastManager', `${what} would leave the swarm without any manager.`, {
      hint: 'Promote another node first.',
      cause: error,
    })
  }
  if (/find manager in raft memberlist/i.test(words)) {
    return new AppError('engine.conflict', `${what} is not possible: it is not among the managers yet.`, {
      hint: 'If 2377/tcp is closed to it from the managers, open it there. Try again once the nodes list shows it as reachable. If its machine is gone for good, remove it instead.',
      cause: error,
    })
  }
  return error
}
