// Steps that update the firewall rules for the swarm ports when a node is removed from the swarm.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import type { Step } from '#core/actions/steps.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import type { NodeReachability } from '../reachability.ts'
import type { NodeOperationStatus } from '../drain/drainNode.ts'
import {
  describeFailures,
  getKnownAddresses,
  readAllowList,
  RULES_TIMEOUT_MS,
  runOnNodes,
  removeRulesAfterLeave,
  revokeServers,
  RULE_TAG,
} from '../../firewall/index.ts'

type NodeHosts = Pick<ActionTools, 'nodeHost'>
const CHECK_TIMEOUT_MS = 5000

/**
 * Whether Swarmdeck could have added firewall rules, which requires a shell. Finding the rules takes root access
 * to every node, so that is left to the steps.
 */
export async function mayHaveFirewallRules(
  node: SwarmNode,
  reachability: NodeReachability | null,
  tools: Pick<ActionTools, 'nodeHost' | 'connectedHost'>,
  signal: AbortSignal,
): Promise<boolean> {
  const deadline = withTimeout(signal, CHECK_TIMEOUT_MS)
  const getters = [() => tools.connectedHost(deadline)]
  if (node.state === 'ready' && reachability?.kind === 'reached')
    getters.push(() => tools.nodeHost(node.id, deadline))
  const results = await Promise.allSettled(
    getters.map(async (getHost) => {
      const host = await getHost()
      return host.simulated === undefined ? host.shell(deadline) : readAllowList(host, deadline)
    }),
  )
  return deadline.aborted || results.some((result) => result.status === 'fulfilled' && result.value !== null)
}

/**
 * Removes the firewall rules from the server. If they stayed, they would block the nodes of the next swarm
 * that the server joins.
 */
export const removeRulesStep = (node: SwarmNode, status: NodeOperationStatus): Step => ({
  title: `Remove the swarm port rules from ${node.hostname}`,
  async *run() {
    const { formerHost } = status
    if (formerHost === undefined) return { state: 'skipped', detail: 'The node has not left the swarm' }
    yield { detail: 'Removing the rules' }
    let detail = 'No rules were removed'
    const [failure] = await runOnNodes(
      [node],
      async () => formerHost,
      async (host, signal) => {
        if (await removeRulesAfterLeave(host, signal)) detail = 'The firewall rules were removed'
      },
      undefined,
      RULES_TIMEOUT_MS,
    )
    return failure === undefined ? { state: 'done', detail } : { state: 'skipped', detail: failure.reason }
  },
})

export const revokeNodeStep = (node: SwarmNode, tools: NodeHosts, status: NodeOperationStatus): Step => ({
  title: `Revoke ${node.hostname}’s access to the swarm ports`,
  async *run(stepTools, stop) {
    const nodes = yield* retryRequest(stepTools, stop, listNodes)
    if (nodes === null) return { state: 'stopped' }
    const remaining = nodes.value.filter(({ id }) => id !== node.id)
    const { failures, warning } = await revokeServers(getKnownAddresses(node), remaining, (id, signal) =>
      tools.nodeHost(id, signal),
    )
    if (warning !== '') status.summary = `${status.summary}. ${warning}`
    if (failures.length === 0) return { state: 'done', detail: warning === '' ? 'Done' : warning }
    throw new AppError(
      'engine.failed',
      `The swarm port rules could not be updated on ${describeFailures(failures)}.`,
      {
        hint: `Delete the rules for ${getKnownAddresses(node).join(' and ')} that have the comment ${RULE_TAG}. If the ports are restricted, update the rules under Cluster ▸ Exposure.`,
      },
    )
  },
})
