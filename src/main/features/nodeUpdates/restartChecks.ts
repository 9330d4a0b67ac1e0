// Checks the quorum before a node restarts, and the node's membership and network afterward.
import { AppError } from '#shared/errors.ts'
import type { BrokenRoute, NetworkTest } from '#shared/model/setup/networkTest.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { runToEnd } from '#core/actions/steps.ts'
import type { SwarmMembership } from '#core/docker/membership/swarmMembership.ts'
import { getNode, listNodes } from '#core/state/read/nodes.ts'
import {
  createOverlayRepair,
  inspectWithRetry,
  isActiveManager,
  waitForMembership,
} from '../cluster/index.ts'
import { BROKEN_ROUTES_LABEL, isAvailableManager, isSimulated } from '../nodes/index.ts'
import { logProgress, request, type NodeContext } from './nodeUpdateContext.ts'
import { poll, type Work } from './poll.ts'
import { assertNoOtherUpdate, findNode, findQuorumProblem, isUnfinished } from './updatePlan.ts'

const SETTLE_TIMEOUT_MS = 3 * 60_000
const REJOIN_TIMEOUT_MS = 10 * 60_000

/**
 * Waits until the node can restart without the swarm losing quorum. A single check is not enough, because
 * every node is briefly `unknown` after a leader election.
 */
export const waitForQuorum = ({ node, action, cluster }: NodeContext, signal: AbortSignal): Work =>
  poll('the other managers', SETTLE_TIMEOUT_MS, signal, async (each) => {
    const all = await listNodes(await cluster.engine(each), each)
    assertNoOtherUpdate(all, node)
    return findQuorumProblem(all, findNode(all, node.id), action)
  })

/**
 * If Docker's swarm component exits and recovers, for example during a promotion, Docker reports `error`
 * without a message until the daemon restarts. The node is ready and runs tasks in the meantime.
 */
const hasStaleError = ({ state, error, nodeId }: SwarmMembership): boolean =>
  state === 'error' && error === '' && nodeId !== null

/**
 * Waits for the node to rejoin the swarm. Queries the node itself first, because the managers keep reporting
 * a restarted node as ready until its heartbeat expires.
 * @param repairs whether to restart Docker again if the unlock left the manager unable to run tasks
 */
export async function* rejoin(
  context: NodeContext,
  key: string,
  { repairs = false } = {},
): Work<{ readonly needsDockerRestart: boolean }> {
  const { node, tools, cluster, signal } = context
  if (isSimulated(node)) return { needsDockerRestart: false }
  const membership = yield* waitForMembership(
    (each) =>
      hasStaleError(each) || (node.manager === null ? each.state === 'active' : isActiveManager(each)),
    {
      engine: async (each) => (await tools.nodeHost(node.id, each)).engine(each),
      name: node.hostname,
      key,
      signal: withTimeout(signal, REJOIN_TIMEOUT_MS + SETTLE_TIMEOUT_MS),
      timeoutMs: REJOIN_TIMEOUT_MS,
    },
  )
  if (repairs && key !== '') yield* repairManager(context)
  yield* poll(node.hostname, REJOIN_TIMEOUT_MS, signal, async (each) => {
    const current = await getNode(await cluster.engine(each), node.id, each)
    const isReady = current.manager === null ? current.state === 'ready' : isAvailableManager(current)
    return isReady ? null : 'the swarm does not report the node as ready. If this lasts, restart Docker there'
  })
  return { needsDockerRestart: hasStaleError(membership) }
}

async function* repairManager(context: NodeContext): Work {
  const { node, tools, cluster, signal } = context
  const host = (each: AbortSignal) => tools.nodeHost(node.id, each)
  const machine = yield* inspectWithRetry(
    async (each) => (await host(each)).engine(each),
    async (each) => (await host(each)).shell(each),
    withTimeout(signal, SETTLE_TIMEOUT_MS),
  )
  const { step } = createOverlayRepair({
    name: node.hostname,
    host,
    journal: tools.replicaJournal.pins,
    stopped: () => machine,
    mayStop: () => runToEnd(waitForQuorum(context, signal)).then(() => true),
  })
  const outcome = yield* step.run(cluster, signal)
  if (outcome.state === 'failed') throw outcome.error ?? new AppError('engine.failed', `${outcome.detail}.`)
}

const toRouteKey = ({ from, to, port }: BrokenRoute): string => `${from}:${to}:${port}`

/** Returns the keys of the node's routes that were broken before the first attempt to update it. */
export function getIgnoredRoutes({ node, run }: NodeContext): string[] {
  if (isUnfinished(node)) return node.labels[BROKEN_ROUTES_LABEL]?.split(',') ?? []
  return (run.brokenRoutes ?? []).filter(({ from, to }) => [from, to].includes(node.id)).map(toRouteKey)
}

/** Repeats the network test until the test includes the node and `findProblem` returns null. */
async function* testNetwork(context: NodeContext, findProblem: (test: NetworkTest) => string | null): Work {
  const { node, tools, signal } = context
  if ((yield* request(context, listNodes)).filter(({ state }) => state !== 'down').length < 2) return
  yield logProgress(`Testing the network on ${node.hostname}`)
  yield* poll('the network test', SETTLE_TIMEOUT_MS, signal, async () => {
    const { latest } = await tools.updates.testNetwork().catch((error: unknown) => {
      if (error instanceof AppError && error.code === 'connection.notConnected') return { latest: null }
      throw error
    })
    return latest?.nodes.some(({ id }) => id === node.id) === true
      ? findProblem(latest)
      : `${node.hostname} is not ready`
  })
}

export async function* recordBrokenRoutes(context: NodeContext): Work {
  if (context.run.brokenRoutes !== null) return
  yield* testNetwork(context, ({ broken }) => {
    context.run.brokenRoutes = broken
    return null
  })
}

export function verifyNetwork(context: NodeContext): Work {
  const { node, run } = context
  const ignored = new Set(getIgnoredRoutes(context))
  return testNetwork(context, ({ broken, nodes }) => {
    const find = (nodeId: string) => nodes.find(({ id }) => id === nodeId)
    const route = broken.find(
      (each) => [each.from, each.to].includes(node.id) && !ignored.has(toRouteKey(each)),
    )
    if (route !== undefined)
      return `${find(route.from)?.name} cannot reach ${find(route.to)?.name} on ${route.label}`
    const reason = find(node.id)?.untested.replace(/\.$/, '') ?? ''
    if (reason !== '') run.notes.push(`The network on ${node.hostname} was not tested: ${reason}`)
    return null
  })
}
