// Health findings about packet loss between nodes. Routes that share a node are grouped, so that one blocked
// port does not produce a finding for every other node.
import type { HealthReason } from '../../../../shared/model/cluster.ts'
import type { BrokenWay } from '../../../../shared/model/networkTest.ts'
import { cutOffServices } from '../../../../shared/network/cutOffServices.ts'
import type { ClusterState } from '../clusterState.ts'

type Words = Pick<HealthReason, 'kind' | 'text' | 'because' | 'evidence' | 'remedy' | 'action' | 'link'>

const mostNames = 3

export function brokenWaysInWords({
  brokenWays = [],
  nodes,
  services,
  tasks,
}: Pick<ClusterState, 'brokenWays' | 'nodes' | 'services' | 'tasks'>): Words[] {
  // Packet loss is expected if a node is down.
  const ways = brokenWays.filter(({ from, to }) => [from, to].every((id) => nodes.get(id)?.state === 'ready'))
  const count = (key: (way: BrokenWay) => string) => Map.groupBy(ways, (way) => `${way.label} ${key(way)}`)
  const [into, outOf] = [count(({ to }) => to), count(({ from }) => from)]
  const groups = Map.groupBy(ways, (way) => {
    const gets = into.get(`${way.label} ${way.to}`)?.length ?? 0
    const sends = outOf.get(`${way.label} ${way.from}`)?.length ?? 0
    return sends > gets ? `from ${way.from} ${way.label}` : `to ${way.to} ${way.label}`
  })
  const nameOf = (id: string): string => nodes.get(id)?.hostname ?? id
  return [...groups].flatMap(([key, own]): Words[] => {
    const [first] = own
    if (first === undefined) return []
    const isSender = key.startsWith('from ')
    const id = isSender ? first.from : first.to
    const others = own.map((way) => nameOf(isSender ? way.to : way.from))
    const named = others.length > mostNames ? `${others.length} other nodes` : others.join(' and ')
    const [port = '', proto = ''] = first.label.split('/')
    const what = `${proto.toUpperCase()} ${port}`
    const cut = [
      ...new Set(
        cutOffServices(own, services.values(), tasks.values()).flatMap(({ from, to }) => [from, ...to]),
      ),
    ]
    const shown = cut.slice(0, mostNames).join(', ')
    const breaks =
      cut.length === 0
        ? ''
        : `; this breaks ${shown}${cut.length > mostNames ? ` and ${cut.length - mostNames} more` : ''}`
    const [cause = ''] = first.reason.split('. ', 1)
    const remedy = first.remedies[0]
    return [
      {
        kind: 'networkBroken',
        text: isSender
          ? `${nameOf(id)} cannot reach ${named} on ${what}`
          : `${nameOf(id)} gets no packets from ${named} on ${what}`,
        because: `${cause.replace(/\.$/, '')}${breaks}`,
        evidence: first.rule === '' ? null : first.rule,
        remedy:
          remedy === undefined
            ? `Open ${what} between these nodes. See Nodes ▸ Network test for details.`
            : `${remedy.label}: ${remedy.commands.join('; ')}`,
        action: null,
        link: { kind: 'node', id, name: nameOf(id) },
      },
    ]
  })
}
