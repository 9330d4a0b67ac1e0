// Reports problems with mounted network shares. Problems are grouped by file server, because the shares of
// one server usually fail together.
import type { HealthReason } from '#shared/state/cluster.ts'
import {
  shareMove,
  type ShareMove,
  isNearlyFull,
  usedPercent,
  type MountedShare,
} from '#shared/model/data/networkShare.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import type { ClusterState } from '../clusterState.ts'
import { volumeNames, type Service } from '#shared/model/swarm/service.ts'
import { STALE_REMEDY } from './mountFailure.ts'

type ShareFinding = Pick<HealthReason, 'severity' | 'kind' | 'subject' | 'text' | 'because' | 'remedy'> &
  Partial<Pick<HealthReason, 'action' | 'services'>>

const MAX_NAMES = 3
/** A share with less free space than this counts as full. */
const FULL_BELOW_BYTES = 1024 * 1024

export function listNames(names: readonly string[]): string {
  const unique = [...new Set(names)].sort()
  const more = unique.length - MAX_NAMES
  return `${unique.slice(0, MAX_NAMES).join(', ')}${more > 0 ? ` and ${more} more` : ''}`
}

export const hungShareRemedy = (server: string): string =>
  `Check the file server ${server}, its exports, and the firewall between the server and the nodes. Tasks that use a hard mount will resume when the server responds again.`

export const listStaleVolumes = (
  { data, reason }: Service,
  { shares = [] }: Pick<ClusterState, 'shares'>,
): string[] =>
  volumeNames(data).filter(
    (name) =>
      name === reason?.staleVolume ||
      shares.some(({ isStale, volumes }) => isStale && volumes.includes(name)),
  )

export const offerRelocation = (label: string, volumes: ShareMove[]): HealthReason['action'] => ({
  label,
  action: { kind: 'volume.relocate', volumes, stackFile: true },
})

export const offerRemount = (volumes: readonly string[]) => ({
  remedy: STALE_REMEDY,
  action: offerRelocation(
    'Remount',
    [...new Set(volumes)].map((name) => ({ name })),
  ),
})

export function shareFindings({
  shares = [],
  nodes,
  services,
}: Pick<ClusterState, 'shares' | 'nodes' | 'services'>): ShareFinding[] {
  const current = shares.filter(({ nodeId }) => nodes.get(nodeId)?.state === 'ready')
  const hostname = ({ nodeId }: MountedShare): string => nodes.get(nodeId)?.hostname ?? nodeId
  const volumesOf = (group: readonly MountedShare[]): string =>
    listNames(group.flatMap(({ volumes }) => volumes))
  const listUsers = (group: readonly MountedShare[]): string[] => {
    const names = new Set(group.flatMap(({ volumes }) => volumes))
    return [...services.values()].flatMap(({ name, data }) =>
      volumeNames(data).some((each) => names.has(each)) ? name : [],
    )
  }
  return [...Map.groupBy(current, ({ server }) => server)].flatMap(([server, group]) => {
    const findings: ShareFinding[] = []
    const hung = group.filter(({ problem, isStale }) => problem !== null && isStale !== true)
    const stale = group.filter(({ isStale }) => isStale)
    if (hung[0] !== undefined) {
      const locations = new Map(
        hung.flatMap(({ volumes, address }) => volumes.map((name) => [name, address])),
      )
      findings.push({
        severity: 'critical',
        kind: 'shareHung',
        subject: server,
        services: listUsers(hung),
        text: `the file server ${server} is not responding to ${listNames(hung.map(hostname))}`,
        because: `${hung[0].problem}; this blocks ${volumesOf(hung)}`,
        remedy: `${hungShareRemedy(server)} If the server has a new address, change the location.`,
        action: offerRelocation(
          'Change location',
          [...locations].map(([name, location]) => ({
            name,
            location: shareMove.shape.location.safeParse(location).data,
          })),
        ),
      })
    } else if (stale.length > 0) {
      findings.push({
        severity: 'critical',
        kind: 'shareHung',
        subject: server,
        services: listUsers(stale),
        text: `the mount of ${volumesOf(stale)} is stale on ${listNames(stale.map(hostname))}`,
        because: `the folder was replaced, moved or unexported on ${server}`,
        ...offerRemount(stale.flatMap(({ volumes }) => volumes)),
      })
    }
    const full = group
      .filter((share) => !share.readOnly && isNearlyFull(share))
      .sort((a, b) => (a.freeBytes ?? 0) - (b.freeBytes ?? 0))
    if (full[0] !== undefined) {
      const { address, freeBytes, totalBytes } = full[0]
      const isFull = (freeBytes ?? 0) < FULL_BELOW_BYTES
      findings.push({
        severity: isFull ? 'critical' : 'degraded',
        kind: 'shareFull',
        subject: server,
        services: listUsers(full),
        text: `the share ${address} ${isFull ? 'is full' : `has ${formatPreciseBytes(freeBytes ?? 0)} left`}`,
        because: `${usedPercent(full[0])}% of ${formatPreciseBytes(totalBytes ?? 0)} is used; this affects ${volumesOf(full)}`,
        remedy: `Free up space on ${server}, or raise the share's quota.`,
      })
    }
    return findings
  })
}
