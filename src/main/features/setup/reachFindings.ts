// What the probes of who reaches whom mean for each machine, as findings beside the others. Pure.
import type { Finding, ReachPort, ReachProbe, Remedy } from '../../../shared/model/setup.ts'

const why: Readonly<Record<ReachPort, string>> = {
  manage: 'It could not join, or not stay a manager, without it.',
  gossipTcp: 'Nodes would not learn of each other: overlay networks and the names of services would fail.',
  gossipUdp: 'Nodes would not learn of each other: overlay networks and the names of services would fail.',
  data: 'Overlay networks would lose packets between these two, without an error anywhere.',
}
/** Gravest first. */
const order: readonly ReachPort[] = ['manage', 'data', 'gossipTcp', 'gossipUdp']

/**
 * One finding for each of `machineIds` that has probes, once all probes have ended. It stands at the machine that sends;
 * where that one is in the swarm already, at the one that is not reached.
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
        .replace(/^Does not reach/, 'Not tried whether it reaches')
        .replace(/^Is not reached/, 'Not tried whether it is reached'),
      reason: first.reason === '' ? 'Nothing there could listen or send.' : first.reason,
    }
  }
  return { ...base, severity: 'fine', text: 'Reaches the others, and they it', reason: '' }
}

function inWords(id: string, probes: readonly ReachProbe[], nameOf: (id: string) => string): string {
  const sent = probes.filter(({ from }) => from === id)
  const counted = sent.length > 0 ? sent : probes
  const names = [...new Set(counted.map((probe) => nameOf(sent.length > 0 ? probe.to : probe.from)))]
  const ports = [...new Set(counted.map(({ label }) => label))]
  const whom = names.length > 2 ? `${names[0]} and ${names.length - 1} more` : names.join(' and ')
  return `${sent.length > 0 ? 'Does not reach' : 'Is not reached by'} ${whom} on ${ports.join(', ')}`
}

function unique(remedies: readonly Remedy[]): Remedy[] {
  return [...new Map(remedies.map((remedy) => [remedy.id, remedy])).values()]
}
