// Reads the existing swarm and its nodes, so that new servers can be tested against them.
import type { MachineFinding, MachineCheck, MachineFacts } from '#shared/model/setup/setup.ts'
import { DEFAULT_DATA_PATH_PORT } from '#shared/model/swarm/swarm.ts'
import type { ClusterInfo } from '#shared/state/cluster.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { Host } from '#core/hosts/host.ts'
import { readClusterInfo } from '#core/state/read/clusterInfo.ts'
import { listNetworks } from '#core/state/read/networks.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import type { ComparisonContext, Probes } from '../probe/probes.ts'
import type { PoolOptions } from '../addressPools.ts'
import { getNodeAddress, type SwarmNode } from '#shared/model/swarm/node.ts'

/** A node that is already in the swarm. */
export interface Member {
  /**
   * Has the form `node:ID`. The prefix distinguishes existing nodes from the servers that are being added.
   */
  readonly id: string
  readonly name: string
  readonly address: string
  readonly manager: boolean
  readonly host: Host
  readonly facts: MachineFacts
}

export interface ExistingSwarm extends Pick<ComparisonContext, 'encryptingVersions'> {
  readonly swarmId: string
  readonly dataPathPort: number
  readonly pools?: PoolOptions
  readonly nodeIds: readonly string[]
  /**
   * The advertised addresses of all ready nodes, including nodes that Swarmdeck cannot connect to. Nodes that
   * this setup added are left out.
   */
  readonly addresses: readonly string[]
  readonly members: readonly Member[]
  /** Changed addresses and clones, by server ID. They override the other findings on the same topic. */
  readonly findings?: ReadonlyMap<string, readonly MachineFinding[]>
}

export interface SwarmAddresses extends Pick<ExistingSwarm, 'swarmId' | 'members'> {
  readonly nodes: readonly SwarmNode[]
  /** The connected manager and its advertised address. */
  readonly connected: Pick<ClusterInfo, 'nodeId' | 'nodeAddress' | 'autolock'>
  /** The nodes that this setup has added. */
  readonly addedNodeIds: ReadonlySet<string>
}

/**
 * Limits the number of existing nodes in the connectivity test, because testing every pair would take too
 * long in a large swarm. Managers are chosen first.
 */
const MAX_PROBED_MEMBERS = 12

export const memberId = (nodeId: string): string => `node:${nodeId}`
/** Extracts the Docker node ID from a `node:ID` value. Returns null for the ID of a server being added. */
export const memberNodeId = (id: string): string | null => (id.startsWith('node:') ? id.slice(5) : null)

/**
 * Reads the swarm's objects from the connected manager, then inspects each node that Swarmdeck can
 * connect to. Throws connection errors and `swarm.*` errors.
 * @param excludedNodeIds the nodes to skip because this setup added them
 */
export async function readExistingSwarm(
  engine: Engine,
  excludedNodeIds: ReadonlySet<string>,
  deps: {
    readonly memberHost: (nodeId: string, signal: AbortSignal) => Promise<Host>
    readonly probes: Pick<Probes, 'machine'>
  },
  signal: AbortSignal,
): Promise<ExistingSwarm & SwarmAddresses> {
  const [info, nodes, networks] = await Promise.all([
    readClusterInfo(engine, signal),
    listNodes(engine, signal),
    listNetworks(engine, signal),
  ])
  const others = nodes.filter(({ id, state }) => state === 'ready' && !excludedNodeIds.has(id))
  const members = await Promise.all(
    others.slice(0, MAX_PROBED_MEMBERS).map(async (node): Promise<Member | null> => {
      const id = memberId(node.id)
      try {
        const host = await deps.memberHost(node.id, signal)
        const { facts } = await deps.probes.machine({ machineId: id, host, onStep: () => {} }, signal)
        if (facts === null) return null
        const { hostname: name, address } = node
        return { id, name, address, manager: node.role === 'manager', host, facts }
      } catch (error) {
        if (signal.aborted) throw error
        return null
      }
    }),
  )
  return {
    swarmId: info.swarmId,
    nodes,
    connected: info,
    addedNodeIds: excludedNodeIds,
    dataPathPort: info.dataPathPort || DEFAULT_DATA_PATH_PORT,
    pools: { addressPools: info.defaultAddressPool, subnetSize: info.subnetSize || 24 },
    ...(networks.some(({ encrypted }) => encrypted) && {
      encryptingVersions: others.map(({ engineVersion }) => engineVersion),
    }),
    nodeIds: nodes.map(({ id }) => id),
    addresses: others.map(getNodeAddress).filter((address) => address !== ''),
    members: members.filter((member) => member !== null),
  }
}

/**
 * Converts an existing node to a `MachineCheck`, so that callers can read its name and MTU in the same way as
 * for a new server. The node's advertised address comes first in `addresses`. `findings` is empty, because
 * the node already works in the swarm.
 */
export const toMemberCheck = ({ id, address, facts }: Member): MachineCheck => ({
  machineId: id,
  state: 'done',
  step: '',
  at: new Date().toISOString(),
  facts: {
    ...facts,
    addresses: facts.addresses.toSorted(
      (a, b) => Number(b.address === address) - Number(a.address === address),
    ),
  },
  findings: [],
})
