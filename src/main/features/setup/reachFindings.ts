// Turns connectivity probe results into one finding per server.
import type { Finding, ReachPort, ReachProbe, Remedy } from '../../../shared/model/setup.ts'

const why: Readonly<Record<ReachPort, string>> = {
  manage: 'The server needs this port to join the swarm or to remain a manager.',
  gossipTcp:
    'Nodes use this port to discover each other. Without it, overlay networks and service discovery fail.',
  gossipUdp:
    'Nodes use this port to discover each other. Without it, overlay networks and service discovery fail.',
  data: 'Overlay networks would silently drop packets between these servers.',
}
/** Most serious first. */
const order: readonly ReachPort[] = ['manage', 'data', 'gossipTcp', 'gossipUdp']

/**
 * Returns nothing until all probes have finished. A problem is reported on the sending server, or on the
 * receiving server if the sender is an existing node.
 */
export function reachFindings(
  machineIds: readonly string[],
  probes: readonly ReachProbe[],
  nameOf: (id: string) => string,
): ReadonlyMap<string, Finding> {
  if (probes.some(({ state }) => state === 'waiting' || state === 'probing')) return new Map()
  const mine = new Set(machineIds)
  const found = new Map<string, Finding>()
  for (const id of machineIds) {
    const about = probes.filter(({ from, to }) => from === id || (to === id && !mine.has(from)))
    if (about.length > 0) found.set(id, findingOf(id, about, nameOf))
  }
  return found
}

function findingOf(id: string, probes: readonly ReachProbe[], nameOf: (id: string) => string): Finding {
  const blocked = probes.filter(({ state }) => state === 'blocked')
  const unknown = probes.filter(({ state }) => state === 'unknown')
  const base: Pick<Finding, 'about' | 'remedies' | 'error'> = {
    about: 'reachability',
    remedies: [],
    error: null,
  }
  const gravest = order.find((port) => blocked.some((probe) => probe.port === port))
  if (gravest !== undefined) {
    const held = blocked.find(({ holder }) => holder !== '')
    return {
      ...base,
      severity: 'blocking',
      text: inWords(id, blocked, nameOf),
      reason: held?.reason ?? why[gravest],
      remedies: unique(blocked.flatMap(({ remedies }) => remedies)),
    }
  }
  const [first] = unknown
  if (first !== undefined) {
    return {
      ...base,
      severity: 'warning',
      text: inWords(id, unknown, nameOf)
        .replace(/^Cannot reach/, 'Could not test the connection to')
        .replace(/^Unreachable from/, 'Could not test the connection from'),
      reason:
        first.reason === '' ? 'The server has no tool that can send or receive test packets.' : first.reason,
    }
  }
  return {
    ...base,
    severity: 'fine',
    text: 'Connectivity with the other servers works in both directions',
    reason: '',
  }
}

function inWords(id: string, probes: readonly ReachProbe[], nameOf: (id: string) => string): string {
  const sent = probes.filter(({ from }) => from === id)
  const counted = sent.length > 0 ? sent : probes
  const names = [...new Set(counted.map((probe) => nameOf(sent.length > 0 ? probe.to : probe.from)))]
  const ports = [...new Set(counted.map(({ label }) => label))]
  const whom = names.length > 2 ? `${names[0]} and ${names.length - 1} more` : names.join(' and ')
  return `${sent.length > 0 ? 'Cannot reach' : 'Unreachable from'} ${whom} on ${ports.join(', ')}`
}

function unique(remedies: readonly Remedy[]): Remedy[] {
  return [...new Map(remedies.map((remedy) => [remedy.id, remedy])).values()]
}
