// Steps that update the firewall rules for the swarm ports when a node is removed from the swarm.
import { AppError } from '../../../../../shared/errors.ts'
import type { SwarmNode } from '../../../../../shared/model/node.ts'
import { retryRequest, type Step } from '../../../../core/actions/steps.ts'
import type { ActionTools } from '../../../../core/actions/actionTools.ts'
import { readMembership } from '../../../../core/docker/swarmMembership.ts'
import type { Host } from '../../../../core/hosts/host.ts'
import { listNodes } from '../../../../core/state/read/nodes.ts'
import type { NodeReachability } from '../../reachability.ts'
import {
  describeFailures,
  getKnownAddresses,
  readAllowList,
  revokeServers,
  runFirewallScript,
  runOnNodes,
} from './allowList.ts'

type NodeHosts = Pick<ActionTools, 'nodeHost'>
const CHECK_TIMEOUT_MS = 5000

/**
 * Whether Swarmdeck's firewall rules are installed. Checks only the connected manager and the node being
 * removed, to avoid connecting to every node.
 */
export async function hasRestrictedPorts(
  node: SwarmNode,
  reachability: NodeReachability | null,
  tools: Pick<ActionTools, 'nodeHost' | 'connectedHost'>,
  signal: AbortSignal,
): Promise<boolean> {
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(CHECK_TIMEOUT_MS)])
  const getters = [() => tools.connectedHost(deadline)]
  if (node.state === 'ready' && reachability?.kind === 'reached')
    getters.push(() => tools.nodeHost(node.id, deadline))
  const results = await Promise.allSettled(
    getters.map(async (getHost) => readAllowList(await getHost(), deadline)),
  )
  return results.some((result) => result.status === 'fulfilled' && result.value !== null)
}

/**
 * Removes Swarmdeck's firewall rules if the server is no longer in a swarm. Returns true if rules were
 * removed.
 */
export async function removeRulesAfterLeave(host: Host, signal: AbortSignal): Promise<boolean> {
  if ((await readAllowList(host, signal)) === null) return false
  if ((await readMembership(await host.engine(signal), signal)).state !== 'inactive') return false
  await runFirewallScript(host, ['remove'], signal)
  return true
}

/**
 * Removes the firewall rules from the server. If they stayed, they would block the nodes of the next swarm
 * that the server joins.
 */
export const removeRulesStep = (node: SwarmNode, tools: NodeHosts): Step => ({
  title: `Remove the swarm port rules from ${node.hostname}`,
  async *run() {
    yield { detail: 'Removing the rules' }
    let detail = 'No rules were removed'
    const [failure] = await runOnNodes(
      [node],
      (id, signal) => tools.nodeHost(id, signal),
      async (host, signal) => {
        if (await removeRulesAfterLeave(host, signal)) detail = 'The firewall rules were removed'
      },
    )
    return failure === undefined ? { state: 'done', detail } : { state: 'skipped', detail: failure.reason }
  },
})

export const revokeNodeStep = (node: SwarmNode, tools: NodeHosts): Step => ({
  title: `Revoke ${node.hostname}’s access to the swarm ports`,
  async *run(stepTools, stop) {
    const nodes = yield* retryRequest(stepTools, stop, listNodes)
    if (nodes === null) return { state: 'stopped' }
    const remaining = nodes.value.filter(({ id }) => id !== node.id)
    const failures = await revokeServers(getKnownAddresses(node), remaining, (id, signal) =>
      tools.nodeHost(id, signal),
    )
    if (failures.length === 0)
      return { state: 'done', detail: 'Updated the firewall rules on all ready nodes' }
    throw new AppError(
      'engine.failed',
      `The swarm port rules could not be updated on ${describeFailures(failures)}.`,
      {
        hint: 'Update the firewall rules with Cluster ▸ Restrict swarm ports.',
      },
    )
  },
})
