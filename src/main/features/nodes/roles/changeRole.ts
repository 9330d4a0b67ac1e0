// Promotes and demotes nodes. Swarmdeck only writes Spec.Role. Docker then adds the node to the Raft cluster,
// or removes it, in the background.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Engine } from '#core/docker/engine.ts'
import { readMembership } from '#core/docker/membership/swarmMembership.ts'
import { getNode, listNodes } from '#core/state/read/nodes.ts'
import type { AcceptedAction, StepTools } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { preparePromotion } from '../network/preparePromotion.ts'
import { staleValueError } from '../../services/index.ts'
import { getDockerMessage } from '#core/docker/toAppError.ts'
import { getNodeCommands } from '../nodeCommands.ts'
import { changeNode, hostnameOf, type RawNode } from '../nodeRequests.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import type { StepProgress } from '#core/actions/steps.ts'
import { simulateDemotion, guardQuorum } from './quorum.ts'
import { assertRoleUnchanged, type RoleAction } from './rolePreview.ts'
import { waitForManagers, waitForNewManagers, createCatchUpCheck } from './waitForManagers.ts'
import { hasWorkerCertificate } from './workerCertificate.ts'
import { pause } from '#shared/util/pause.ts'

/**
 * Throws AppError `engine.conflict` if the role no longer matches `from`.
 * Throws AppError `swarm.quorumAtRisk` if a demotion without `force` would break quorum, or if Docker refuses it.
 * Throws the same error if the managers cannot reach a node that is promoted without `force`.
 * Throws AppError `swarm.lastManager` if the node is the last manager.
 */
export async function changeRole(
  engine: Engine,
  action: RoleAction,
  tools: Pick<ActionTools, 'nodeHost' | 'connectedHost' | 'clusterState'>,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const { role, from, force } = action
  const [node, nodes, membership] = await Promise.all([
    getNode(engine, action.node, signal),
    listNodes(engine, signal),
    readMembership(engine, signal),
  ])
  const { id, hostname } = node
  const common = {
    target: { kind: 'node' as const, id, name: hostname },
    warnings: [],
    action: { ...action, node: hostname, from: node.role },
    commands: getNodeCommands(action, node, nodes),
  }
  assertRoleUnchanged(node, from)
  if (node.role === role) {
    return { ...common, follow: { kind: 'nothing', detail: `${hostname} is already a ${role}` }, undo: null }
  }
  if (role === 'worker') {
    // Check the quorum twice. The first check makes an unsafe demotion fail immediately. The second catches a
    // manager that went down during `waitForManagers`.
    await guardDemotion(engine, node, force, signal)
    await waitForManagers(engine, id, signal)
    await guardDemotion(engine, node, force, signal)
  }
  const firewall =
    role === 'manager' ? await preparePromotion(engine, { nodeId: id, force }, tools, signal) : null
  await writeRole(engine, node, role, node.role, signal)
  const connected = membership.nodeId === id
  const getHost = (each: AbortSignal) => (connected ? tools.connectedHost(each) : tools.nodeHost(id, each))
  return {
    ...common,
    warnings: firewall?.warnings ?? [],
    commands: [...(firewall?.commands ?? []), ...common.commands],
    follow: {
      kind: 'roleSettles',
      nodeId: id,
      role,
      connected,
      ...(role === 'worker' &&
        node.state !== 'down' && { hasWorkerCertificate: (each) => hasWorkerCertificate(getHost, each) }),
    },
    // Offer no undo if Swarmdeck is connected through the demoted node. As a worker, that node cannot handle
    // a promotion request.
    undo:
      connected && role === 'worker'
        ? null
        : { kind: 'node.role', node: id, role: node.role, from: role, force: false },
  }
}

type NodeRef = Pick<SwarmNode, 'id' | 'hostname'>
const POLL_INTERVAL_MS = 500

/**
 * Changes a node's role from within a multi-step operation, and retries if the connection drops. Unlike
 * `changeRole`, it does not check the current role first. It throws the same quorum errors.
 * @returns null if the user stopped the operation before the role was changed
 */
export async function* changeRoleWithRetry(
  tools: StepTools,
  node: NodeRef,
  role: SwarmNode['role'],
  force: boolean,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, { readonly value: true } | null> {
  const haveManagersCaughtUp = createCatchUpCheck(node.id)
  for (;;) {
    const result = yield* retryRequest(tools, signal, async (engine, timeoutSignal) => {
      if (role === 'worker') {
        await guardDemotion(engine, node, force, timeoutSignal)
        if (!(await haveManagersCaughtUp(engine, timeoutSignal))) return false
      }
      await writeRole(engine, node, role, undefined, timeoutSignal)
      return true
    })
    if (result === null) return null
    if (result.value) return { value: true }
    yield { detail: 'Waiting for a new or restarted manager to catch up' }
    await pause(POLL_INTERVAL_MS, signal)
  }
}

const describeDemotion = ({ hostname }: NodeRef): string => `Demoting ${hostname}`

async function guardDemotion(
  engine: Engine,
  node: NodeRef,
  force: boolean,
  signal: AbortSignal,
): Promise<void> {
  guardQuorum(describeDemotion(node), simulateDemotion(await listNodes(engine, signal), node.id), force)
}

/** @param from the expected current role. The change is refused if the role differs. */
async function writeRole(
  engine: Engine,
  node: NodeRef,
  role: SwarmNode['role'],
  from: SwarmNode['role'] | undefined,
  signal: AbortSignal,
): Promise<void> {
  if (role === 'manager') await waitForNewManagers(engine, signal)
  try {
    await changeNode(
      engine,
      node.id,
      (raw) => {
        const current = roleOf(raw)
        if (from !== undefined && current !== from)
          throw staleValueError(`The role of ${hostnameOf(raw)}`, from, current)
        return { ...raw.Spec, Role: role }
      },
      signal,
    )
  } catch (error) {
    throw toRoleError(error, describeDemotion(node))
  }
}

const roleOf = ({ Spec: { Role } }: RawNode): SwarmNode['role'] => (Role === 'manager' ? 'manager' : 'worker')

/** Converts SwarmKit's role change errors to the same codes that Swarmdeck's own checks use. */
function toRoleError(error: unknown, operation: string): unknown {
  if (!(error instanceof AppError)) return error
  const text = `${error.message} ${getDockerMessage(error.cause)}`
  if (/would result in a loss of quorum/i.test(text)) {
    return new AppError(
      'swarm.quorumAtRisk',
      `${operation} would break the quorum, so Docker refused the change.`,
      {
        hint: 'Bring the unavailable managers back online or add a manager first. Docker does not allow this change to be forced.',
        cause: error,
      },
    )
  }
  if (/demote the last manager/i.test(text)) {
    return new AppError('swarm.lastManager', `${operation} would leave the swarm without any manager.`, {
      hint: 'Promote another node first.',
      cause: error,
    })
  }
  if (/find manager in raft memberlist/i.test(text)) {
    return new AppError(
      'engine.conflict',
      `${operation} is not possible because the node has not joined the other managers yet.`,
      {
        hint: 'Make sure that the managers can reach the node on 2377/tcp, and try again once the node is listed as reachable. If the node is permanently gone, remove it from the swarm.',
        cause: error,
      },
    )
  }
  return error
}
