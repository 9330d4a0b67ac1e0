// The swarm that machines are added to: which it is, and its nodes, so that new machines are tried against them, too.
import type { MachineCheck, MachineFacts } from '../../../../shared/model/setup.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import type { Host } from '../../../core/hosts/host.ts'
import { addressIn } from '../../../core/nodeLinks/knownNodes.ts'
import { clusterInfo } from '../../../core/state/read/info.ts'
import { listNodes } from '../../../core/state/read/nodes.ts'
import type { Probes } from '../probe/probes.ts'

/** A node that is in the swarm already, with the link to it. */
export interface Member {
  /** `node:ID`, so that no machine of the draft is called the same. */
  readonly id: string
  readonly name: string
  readonly address: string
  readonly manager: boolean
  readonly host: Host
  readonly facts: MachineFacts
}

export interface JoinedSwarm {
  readonly swarmId: string
  readonly dataPathPort: number
  /** All that are in it. */
  readonly nodeIds: readonly string[]
  /** Where its nodes reach each other, also those without a link; without what this set-up has joined itself. */
  readonly addresses: readonly string[]
  readonly members: readonly Member[]
}

/** With every node as a partner the pairs would be too many to try; managers come first. */
const mostMembers = 12

export const memberId = (nodeId: string): string => `node:${nodeId}`
/** Null for a machine of the draft. */
export const memberNodeId = (id: string): string | null => (id.startsWith('node:') ? id.slice(5) : null)

/**
 * GET /info, /swarm and /nodes on the connected manager, and a look at each node over its link. A node without a link is
 * left out. Errors: those of the connection, `swarm.*`.
 * @param except nodes that this set-up has joined itself
 */
export async function readJoinedSwarm(
  engine: Engine,
  except: ReadonlySet<string>,
  ways: {
    readonly memberHost: (nodeId: string, signal: AbortSignal) => Promise<Host>
    readonly probes: Pick<Probes, 'machine'>
  },
  signal: AbortSignal,
): Promise<JoinedSwarm> {
  const [info, nodes] = await Promise.all([clusterInfo(engine, signal), listNodes(engine, signal)])
  const others = nodes.filter(({ id, state }) => state === 'ready' && !except.has(id))
  const members = await Promise.all(
    others.slice(0, mostMembers).map(async (node): Promise<Member | null> => {
      const id = memberId(node.id)
      try {
        const host = await ways.memberHost(node.id, signal)
        const { facts } = await ways.probes.machine({ machineId: id, host, onStep: () => {} }, signal)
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
    dataPathPort: info.dataPathPort || 4789,
    nodeIds: nodes.map(({ id }) => id),
    addresses: others.map(addressIn).filter((address) => address !== ''),
    members: members.filter((member) => member !== null),
  }
}

/**
 * So that whoever shows the probes knows the member's name, and what its way to the others carries: the address it
 * advertises comes first. Nothing is found about it: it works already.
 */
export const memberCheck = ({ id, address, facts }: Member): MachineCheck => ({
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
