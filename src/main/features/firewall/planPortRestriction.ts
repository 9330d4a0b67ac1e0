// Collects the addresses that must reach the swarm ports, and the nodes whose firewall Swarmdeck can change.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { DEFAULT_DATA_PATH_PORT } from '#shared/model/swarm/swarm.ts'
import type { Engine } from '#core/docker/engine.ts'
import { readServerAddresses } from '#core/hosts/serverAddresses.ts'
import { readClusterInfo } from '#core/state/read/clusterInfo.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import {
  describeFailures,
  findChangeableNodes,
  formatExtraLine,
  formatLine,
  getKnownAddresses,
  isExtraLine,
  containsAnyAddress,
  parseLine,
  readAllowList,
  runOnNodes,
  type GetNodeHost,
  type NodeFailure,
} from './allowList.ts'

export interface RestrictionPlan {
  readonly dataPathPort: number
  /** The nodes that take part in the network test. */
  readonly ready: readonly SwarmNode[]
  readonly targets: readonly SwarmNode[]
  /** Nodes whose firewall Swarmdeck cannot change. The other nodes still accept traffic from them. */
  readonly skipped: readonly NodeFailure[]
  /** The new allow list. */
  readonly lines: readonly string[]
  readonly isUpdate: boolean
}

interface RestrictionOptions {
  readonly allow?: readonly string[]
  readonly revoke?: readonly string[]
  /** The nodes whose firewall to change. Defaults to all nodes. */
  readonly nodeIds?: readonly string[]
}

/**
 * Inspects the nodes without changing them.
 * @throws AppError `nodeLink.none` if any ready node cannot run commands
 * @throws AppError `host.rootNeeded` if root access is missing on every selected node
 */
export async function planPortRestriction(
  engine: Engine,
  getHost: GetNodeHost,
  { allow = [], revoke = [], nodeIds }: RestrictionOptions,
  signal: AbortSignal,
): Promise<RestrictionPlan> {
  const [info, nodes] = await Promise.all([readClusterInfo(engine, signal), listNodes(engine, signal)])
  const ready = nodes.filter(({ state }) => state === 'ready')
  const addresses = new Map<string, string[]>()
  const lists = new Map<string, string[] | null>()
  const unreachable = await runOnNodes(
    ready,
    getHost,
    async (host, deadline, { id }) => {
      lists.set(id, await readAllowList(host, deadline))
      // Allow every address of the node, because Docker does not report which address the node uses for
      // overlay traffic.
      addresses.set(id, await readServerAddresses(host, deadline))
    },
    signal,
  )
  if (unreachable.length > 0)
    throw new AppError(
      'nodeLink.none',
      `Swarmdeck cannot run commands on ${describeFailures(unreachable)}.`,
      {
        hint: 'The new rules must be tested from every node. Connect to the nodes over SSH on the Nodes page, then try again.',
      },
    )
  const selected = nodes.filter(({ id }) => nodeIds?.includes(id) ?? true)
  const { targets, skipped } = await findChangeableNodes(selected, getHost, signal)
  // Use the workers' allow lists only if the managers' lists are empty. The merged list is copied to every
  // node, so trusting workers would let anyone who controls one worker open the ports everywhere.
  const managerLines = ready.flatMap(({ id, role }) => (role === 'manager' ? (lists.get(id) ?? []) : []))
  const savedLines = [
    ...new Set(managerLines.length > 0 ? managerLines : [...lists.values()].flatMap((list) => list ?? [])),
  ]
  const nodeLines = nodes.map((node) => {
    const reportedAddresses = getKnownAddresses(node)
    const additionalAddresses =
      addresses.get(node.id) ??
      savedLines.filter((line) => containsAnyAddress(line, reportedAddresses)).flatMap(parseLine)
    return formatLine([...reportedAddresses, ...additionalAddresses])
  })
  const extras = [...savedLines.filter(isExtraLine).flatMap(parseLine), ...allow].filter(
    (address) => !revoke.includes(address) && !nodeLines.some((line) => containsAnyAddress(line, [address])),
  )
  const lines = [...new Set([...nodeLines, ...extras.map(formatExtraLine)])].filter((line) => line !== '')
  return {
    dataPathPort: info.dataPathPort || DEFAULT_DATA_PATH_PORT,
    ready,
    targets,
    skipped,
    lines,
    isUpdate: savedLines.length > 0,
  }
}
