// Reports share volumes that point to more than one location, and changes of location that did not finish.
import { volumeNames } from '#shared/model/swarm/service.ts'
import { isStopped } from '#shared/model/swarm/stoppedService.ts'
import { readUnfinishedMoves } from '#shared/storage/shareLocation.ts'
import { memoize } from '#shared/util/memoize.ts'
import type { ClusterState } from '../clusterState.ts'
import { finding, type HealthFinding } from './finding.ts'
import { listNames, offerRelocation } from './shareFindings.ts'
import { shareMove } from '#shared/model/data/networkShare.ts'

/** The cluster state does not show whether an operation is still running. */
const UNFINISHED_AFTER_MS = 120_000

export const shareLocationFindings = (state: ClusterState): HealthFinding[] => [
  ...checkUnfinished(state),
  ...checkSplits(state),
]

const listWaiting = memoize((services: ClusterState['services']) =>
  [...services.values()]
    .filter(isStopped)
    .flatMap((service) =>
      readUnfinishedMoves(service.labels, volumeNames(service.data)).map((move) => ({ service, move })),
    ),
)

function checkUnfinished({ services, asOf }: ClusterState): HealthFinding[] {
  const waiting = listWaiting(services)
  if (waiting.length === 0) return []
  const moves = [...new Map(waiting.map(({ move }) => [move.name, move])).values()]
  const names = listNames(moves.map(({ name }) => name))
  const isLate = waiting.some(
    ({ service }) => Date.parse(asOf ?? '') - Date.parse(service.updatedAt) > UNFINISHED_AFTER_MS,
  )
  return [
    finding({
      severity: isLate ? 'critical' : 'ongoing',
      kind: 'shareSplit',
      subject: names,
      services: waiting.map(({ service }) => service.name),
      text: `recreating ${names} has not finished`,
      because: `${listNames(waiting.map(({ service }) => service.name))} will stay stopped until then`,
      remedy: 'If the operation has failed or was interrupted, run it again.',
      action: offerRelocation('Finish', moves),
    }),
  ]
}

function checkSplits({ splitShares = [], services, nodes }: ClusterState): HealthFinding[] {
  const waiting = listWaiting(services).map(({ move }) => move.name)
  // A stack-scoped state has only some of the services.
  const visible = splitShares.filter(
    ({ serviceId, volume }) => services.has(serviceId) && !waiting.includes(volume),
  )
  return [...new Map(visible.map((each) => [each.volume, each])).values()].map(
    ({ volume, serviceId, expected, copies }) => {
      const groups = [...Map.groupBy(copies, ({ location }) => location)].sort(
        ([, a], [, b]) => b.length - a.length,
      )
      const places = groups.map(
        ([location, group]) =>
          `${location} on ${listNames(group.map(({ nodeId }) => nodes.get(nodeId)?.hostname ?? nodeId))}`,
      )
      const location = shareMove.shape.location.safeParse(expected ?? groups[0]?.[0]).data
      return finding({
        severity: 'degraded',
        kind: 'shareSplit',
        subject: volume,
        services: visible.flatMap((each) =>
          each.volume === volume ? (services.get(each.serviceId)?.name ?? []) : [],
        ),
        text: `the volume ${volume} has more than one location`,
        because: `it points to ${places.join(' and to ')}${expected === undefined ? '' : `, but ${services.get(serviceId)?.name} specifies ${expected}`}`,
        remedy:
          'Tasks may have written to each location. Copy the current files to one of them, then change the volume to that location.',
        action: offerRelocation('Change location', [{ name: volume, location }]),
      })
    },
  )
}
