// Reports packet loss between nodes. Broken paths to or from the same node are grouped, so that one blocked
// port is reported once instead of once per peer.
import type { HealthReason } from '#shared/state/cluster.ts'
import { formatTraffic, isSavedByDefault, type BrokenRoute } from '#shared/model/setup/networkTest.ts'
import { findUnreachableServices } from '#shared/network/unreachableServices.ts'
import { memoize } from '#shared/util/memoize.ts'
import type { ClusterState } from '../clusterState.ts'
import { joinNames } from '#shared/text/strings.ts'

type NetworkFinding = Pick<
  HealthReason,
  'kind' | 'text' | 'because' | 'evidence' | 'remedy' | 'action' | 'link' | 'services'
>

const MAX_NAMES = 3

export const networkFindings = (
  state: Pick<ClusterState, 'brokenRoutes' | 'movedNodes' | 'clonedNodes' | 'nodes' | 'services' | 'tasks'>,
): NetworkFinding[] =>
  listFindings(
    state.tasks,
    state.services,
    state.nodes,
    state.brokenRoutes,
    state.movedNodes,
    state.clonedNodes,
  )

const listFindings = memoize(computeFindings)

function computeFindings(
  tasks: ClusterState['tasks'],
  services: ClusterState['services'],
  nodes: ClusterState['nodes'],
  brokenRoutes: ClusterState['brokenRoutes'] = [],
  movedNodes: ClusterState['movedNodes'] = [],
  clonedNodes: ClusterState['clonedNodes'] = [],
): NetworkFinding[] {
  const explained = new Set([...movedNodes, ...clonedNodes].map(({ nodeId }) => nodeId))
  // Ignore nodes that have another finding, because packet loss is expected there.
  const routes = brokenRoutes.filter(({ from, to }) =>
    [from, to].every((id) => nodes.get(id)?.state === 'ready' && !explained.has(id)),
  )
  const count = (key: (route: BrokenRoute) => string) =>
    Map.groupBy(routes, (route) => `${route.label} ${key(route)}`)
  const [into, outOf] = [count(({ to }) => to), count(({ from }) => from)]
  const groups = Map.groupBy(routes, (route) => {
    const inbound = into.get(`${route.label} ${route.to}`)?.length ?? 0
    const outbound = outOf.get(`${route.label} ${route.from}`)?.length ?? 0
    return outbound > inbound ? `from ${route.from} ${route.label}` : `to ${route.to} ${route.label}`
  })
  const nameOf = (id: string): string => nodes.get(id)?.hostname ?? id
  return [...groups].flatMap(([key, group]): NetworkFinding[] => {
    const [first] = group
    if (first === undefined) return []
    const isSender = key.startsWith('from ')
    const id = isSender ? first.from : first.to
    const others = group.map((route) => nameOf(isSender ? route.to : route.from))
    const peerNames =
      others.length > MAX_NAMES ? `${others.length} other nodes` : joinNames(others, MAX_NAMES)
    const portLabel = formatTraffic(first.label)
    const affected = [
      ...new Set(
        findUnreachableServices(group, services.values(), tasks.values()).flatMap(({ from, to }) => [
          from,
          ...to,
        ]),
      ),
    ]
    const affectedNames = affected.slice(0, MAX_NAMES).join(', ')
    const impact =
      affected.length === 0
        ? ''
        : `; this breaks ${affectedNames}${affected.length > MAX_NAMES ? ` and ${affected.length - MAX_NAMES} more` : ''}`
    const [cause = '', ...explanation] = first.reason.split('. ')
    const remedy = first.remedies[0]
    return [
      {
        kind: 'networkBroken',
        text: isSender
          ? `${nameOf(id)} cannot reach ${peerNames} on ${portLabel}`
          : `${nameOf(id)} gets no packets from ${peerNames} on ${portLabel}`,
        because: `${cause.replace(/\.$/, '')}${impact}`,
        services: affected,
        evidence: first.rule === '' ? null : first.rule,
        remedy:
          remedy === undefined
            ? explanation.join('. ') || null
            : `${remedy.label}: ${remedy.commands.join('; ')}`,
        action:
          remedy === undefined
            ? null
            : {
                label: `${remedy.label}…`,
                action: {
                  kind: 'node.openPort',
                  node: remedy.machineId,
                  port: first.label,
                  lasting: isSavedByDefault(remedy),
                },
              },
        link: { kind: 'node', id, name: nameOf(id) },
      },
    ]
  })
}
