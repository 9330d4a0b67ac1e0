// Promotes and demotes nodes. Only Spec.Role is written; the managers then update their membership.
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
 * Errors: `engine.conflict` if the role no longer matches `from`; `swarm.quorumAtRisk` if an unforced demotion
 * would break the quorum, or if Docker refuses it; `swarm.lastManager`.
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
    return { ...common, follow: { kind: 'nothing', detail: `${hostname} is already a ${role}` }, undo: null }
  }
  if (role === 'worker') {
    // Check before the wait too, so that an unsafe demotion fails immediately.
    await guardDemotion(engine, node, force, signal)
    await managersSettled(engine, id, signal)
    await guardDemotion(engine, node, force, signal)
  }
  await writeRole(engine, node, role, node.role, signal)
  const connected = standing.nodeId === id
  return {
    ...common,
    follow: { kind: 'roleSettles', nodeId: id, role, connected },
    // Once the connected node is a worker, it cannot handle the request to promote it again.
    undo:
      connected && role === 'worker'
        ? null
        : { kind: 'node.role', node: id, role: node.role, from: role, force: false },
  }
}

type Named = Pick<SwarmNode, 'id' | 'hostname'>
const lookEveryMs = 500

/**
 * Changes the role from within a step, whatever the current role is. Retries if the connection drops.
 * @returns null if the user stopped the operation first. Errors: see `changeRole`.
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
    yield { detail: 'Waiting for a new or restarted manager to catch up' }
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

/** @param from the expected current role. The change is refused if the role differs. */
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

/** Maps SwarmKit's own refusals to the errors that Swarmdeck's checks use. */
function roleError(error: unknown, what: string): unknown {
  if (!(error instanceof AppError)) return error
  const words = `${error.message} ${JSON.stringify(error.details?.['engine'] ?? '')} ${engineWords(error.cause)}`
  if (/would result in a loss of quorum/i.test(words)) {
    return new AppError(
      'swarm.quorumAtRisk',
      `${what} was refused by Docker because the swarm would lose its quorum.`,
      {
        hint: 'Bring the unavailable managers back or add a manager first. Docker does not allow forcing this.',
        cause: error,
      },
    )
  }
  if (/demote the last manager/i.test(words)) {
    return new AppError('swarm.lastManager', `${what} would leave the swarm without any manager.`, {
      hint: 'Promote another node first.',
      cause: error,
    })
  }
  if (/find manager in raft memberlist/i.test(words)) {
    return new AppError(
      'engine.conflict',
      `${what} is not possible because it has not joined the other managers yet.`,
      {
        hint: 'Make sure that the managers can reach it on 2377/tcp, and try again once the node list shows it as reachable. If the node is permanently gone, remove it instead.',
        cause: error,
      },
    )
  }
  return error
}
