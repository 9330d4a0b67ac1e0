// Opens and tests the manager port before a promotion. A new manager that the other managers cannot reach
// alternates between ready and down, and cannot be demoted.
import { AppError } from '#shared/errors.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { DEFAULT_DATA_PATH_PORT } from '#shared/model/swarm/swarm.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { Engine } from '#core/docker/engine.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { acceptQuorumRisk } from '../roles/quorum.ts'
import { readAdvertisedAddress } from './advertisedAddresses.ts'
import { probeRoutes } from './probeRoutes.ts'
import { startProbers } from './startProbers.ts'
import {
  describeFailures,
  runOnNodes,
  type GetNodeHost,
  applySwarmRules,
  toSwarmMember,
  type AddedRules,
} from '../../firewall/index.ts'

const CONNECT_TIMEOUT_MS = 15_000
/** Leaves time for the test, because an action must be accepted within 100 s. */
const UPDATE_TIMEOUT_MS = 60_000

/**
 * Throws AppError `swarm.quorumAtRisk` if a test shows that the port is blocked, unless `force` is set. Nodes
 * without SSH or root access are left unchanged.
 */
export async function preparePromotion(
  engine: Engine,
  { nodeId, force }: { readonly nodeId: string; readonly force: boolean },
  tools: Pick<ActionTools, 'nodeHost' | 'clusterState'>,
  signal: AbortSignal,
): Promise<AddedRules> {
  const [{ info, networks }, nodes] = await Promise.all([
    tools.clusterState(signal),
    listNodes(engine, signal),
  ])
  const managers = nodes
    .filter(({ id, role, state }) => state === 'ready' && (role === 'manager' || id === nodeId))
    .map((node) => ({ ...toSwarmMember(node), id: node.id, hostname: node.hostname, manager: true }))
  const target = managers.find(({ id }) => id === nodeId)
  const added = { commands: new Array<string>(), warnings: new Array<string>() }
  if (target === undefined) return added
  const swarm = {
    members: nodes.map(toSwarmMember),
    dataPathPort: info?.dataPathPort || DEFAULT_DATA_PATH_PORT,
    hasEncryptedNetwork: [...networks.values()].some(({ encrypted }) => encrypted),
  }
  const connected = new Set<string>()
  const getHost: GetNodeHost = async (id, deadline) => {
    const timeout = withTimeout(deadline, CONNECT_TIMEOUT_MS)
    const host = await tools.nodeHost(id, timeout)
    await host.shell(timeout)
    connected.add(id)
    return host
  }
  let { address } = target
  const failures = await runOnNodes(
    managers,
    getHost,
    async (host, deadline, node) => {
      const result = await applySwarmRules(host, node, swarm, { signal: deadline })
      added.commands.push(...(result?.commands ?? []).map((command) => `${command} # on ${node.hostname}`))
      added.warnings.push(...(result?.warnings ?? []))
      if (node === target) address = (await readAdvertisedAddress(host, deadline)) ?? address
    },
    signal,
    UPDATE_TIMEOUT_MS,
  )
  const failed = failures.filter(({ id }) => connected.has(id))
  const failure =
    failed.length === 0 ? '' : `The firewall could not be updated on ${describeFailures(failed)}.`
  if (failure !== '') added.warnings.push(failure)
  if (force || address === '') return added
  const blockedIds = await findBlockedManagers([...connected], { id: nodeId, address }, getHost, signal)
  const blocked = managers.filter(({ id }) => blockedIds.includes(id))
  if (blocked[0] === undefined) return added
  throw new AppError(
    'swarm.quorumAtRisk',
    `${formatList(blocked.map(({ hostname }) => hostname))} cannot reach ${target.hostname} on 2377/tcp, so ${target.hostname} would not work as a manager. ${failure}`.trim(),
    {
      hint: `Open the port to the other nodes, on ${target.hostname} and in your hosting provider’s firewall. For example: sudo ufw allow proto tcp from ${blocked[0].address} to any port 2377`,
      ...acceptQuorumRisk(),
    },
  )
}

async function findBlockedManagers(
  nodeIds: readonly string[],
  { id: to, address }: { readonly id: string; readonly address: string },
  getHost: GetNodeHost,
  signal: AbortSignal,
): Promise<string[]> {
  if (nodeIds.every((id) => id === to)) return []
  const controller = new AbortController()
  try {
    const { probers } = await startProbers(nodeIds, getHost, AbortSignal.any([signal, controller.signal]))
    let routes = nodeIds
      .filter((from) => from !== to)
      .map((from) => ({ from, to, address, port: 2377, proto: 'tcp' as const }))
    // A route must fail twice, because a single failure may be transient.
    for (let attempt = 0; attempt < 2; attempt += 1) {
      const results = await probeRoutes(probers, routes, () => 1, signal)
      // A worker does not listen on the port. Only its counters can show that a refusal came from a firewall.
      routes = [...results].flatMap(([route, { state }]) =>
        state === 'lost' || (state === 'refused' && probers.has(to)) ? [route] : [],
      )
    }
    return routes.map(({ from }) => from)
  } finally {
    controller.abort(new Error('The test has ended.'))
  }
}
