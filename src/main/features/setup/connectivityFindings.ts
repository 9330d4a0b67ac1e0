// Summarizes the results of the port tests as one connectivity finding (passed, warning or blocking) per
// server.
import type { MachineFinding, ReachPort, ReachProbe, Remedy } from '#shared/model/setup/setup.ts'

const blockedPortReasons: Readonly<Record<ReachPort, string>> = {
  manage: 'The server needs this port to join the swarm or to remain a manager.',
  gossipTcp:
    'Nodes use this port to discover each other. Without it, overlay networks and service discovery fail.',
  gossipUdp:
    'Nodes use this port to discover each other. Without it, overlay networks and service discovery fail.',
  data: 'Overlay networks would silently drop packets between these servers.',
  esp: 'Encrypted overlay networks would drop packets between these servers.',
}
/** Sorted by the harm of blocking the port, most serious first. */
const portsBySeverity: readonly ReachPort[] = ['manage', 'data', 'gossipTcp', 'gossipUdp']

/**
 * Returns an empty map until all port tests have finished. A failed test is reported on the server that sent
 * the test packet. If the sender is an existing swarm node, the failure is reported on the new server
 * instead.
 */
export function connectivityFindings(
  machineIds: readonly string[],
  probes: readonly ReachProbe[],
  nameOf: (id: string) => string,
): ReadonlyMap<string, MachineFinding> {
  if (probes.some(({ state }) => state === 'waiting' || state === 'probing')) return new Map()
  const draftIds = new Set(machineIds)
  const found = new Map<string, MachineFinding>()
  for (const id of machineIds) {
    const relevant = probes.filter(({ from, to }) => from === id || (to === id && !draftIds.has(from)))
    if (relevant.length > 0) found.set(id, findingOf(id, relevant, nameOf))
  }
  return found
}

function findingOf(
  id: string,
  probes: readonly ReachProbe[],
  nameOf: (id: string) => string,
): MachineFinding {
  const blocked = probes.filter(({ state }) => state === 'blocked')
  const unknown = probes.filter(({ state }) => state === 'unknown')
  const base: Pick<MachineFinding, 'about' | 'remedies' | 'error'> = {
    about: 'reachability',
    remedies: [],
    error: null,
  }
  const worstPort = portsBySeverity.find((port) => blocked.some((probe) => probe.port === port))
  if (worstPort !== undefined) {
    const portInUse = blocked.find(({ holder }) => holder !== '')
    return {
      ...base,
      severity: 'blocking',
      text: describeProbes(id, blocked, nameOf),
      reason: portInUse?.reason ?? blockedPortReasons[worstPort],
      remedies: unique(blocked.flatMap(({ remedies }) => remedies)),
    }
  }
  const [first] = unknown
  if (first !== undefined) {
    return {
      ...base,
      severity: 'warning',
      text: describeProbes(id, unknown, nameOf)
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

function describeProbes(id: string, probes: readonly ReachProbe[], nameOf: (id: string) => string): string {
  const sent = probes.filter(({ from }) => from === id)
  const reportedProbes = sent.length > 0 ? sent : probes
  const names = [...new Set(reportedProbes.map((probe) => nameOf(sent.length > 0 ? probe.to : probe.from)))]
  const ports = [...new Set(reportedProbes.map(({ label }) => label))]
  const peers = names.length > 2 ? `${names[0]} and ${names.length - 1} more` : names.join(' and ')
  return `${sent.length > 0 ? 'Cannot reach' : 'Unreachable from'} ${peers} on ${ports.join(', ')}`
}

function unique(remedies: readonly Remedy[]): Remedy[] {
  return [...new Map(remedies.map((remedy) => [remedy.id, remedy])).values()]
}
