import { address } from '#api/pageUrls.ts'
import type { SavedConnection } from '#api/clusterHooks.ts'
import { Dash, UnknownValue } from '#ui/Dash.tsx'
import { formatAge, formatCount, formatExact } from '#ui/format.ts'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { ReplicaBar } from '#ui/status/ReplicaBar.tsx'
import { UsageBar, getUsageLevel } from '#ui/status/UsageBar.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import type { Column } from '#ui/table/column.ts'
import { RowLink } from '#ui/table/RowLink.tsx'
import typography from '#ui/typography.module.css'
import { useNow } from '#ui/useNow.ts'
import { getClusterStatus } from '#shared/state/connectionStatus.ts'
import { DemoBadge, ReadOnlyBadge, StackScopeBadge } from '../appShell/ClusterBadges.tsx'
import { formatPercent, defaultWarnAt } from '../metrics/formatMetrics.ts'
import { statusGroupOf, statusGroups } from './clusterStatusGroups.ts'
import classes from './ClusterList.module.css'

export const clusterColumns: readonly Column<SavedConnection>[] = [
  {
    id: 'status',
    label: 'Status',
    width: 136,
    hideable: false,
    sortBy: ({ glance }) => statusGroups.indexOf(statusGroupOf(glance)),
    text: ({ glance }) => getClusterStatus(glance).word,
    cell: ({ glance }) => {
      const { status, word } = getClusterStatus(glance)
      return <StatusLabel status={status}>{word}</StatusLabel>
    },
  },
  {
    id: 'name',
    label: 'Cluster',
    width: 190,
    characters: ({ connection }) =>
      connection.name.length + (connection.demo || connection.readOnly ? 12 : 0),
    hideable: false,
    sortBy: ({ connection }) => connection.name,
    cell: ({ connection }) => (
      <span className={classes.name}>
        <RowLink to={address.overview(connection.id)}>{connection.name}</RowLink>
        {connection.demo && <DemoBadge />}
        {connection.readOnly && <ReadOnlyBadge role={connection.role} />}
        <StackScopeBadge stacks={connection.stacks} />
      </span>
    ),
  },
  {
    id: 'nodes',
    label: 'Nodes',
    width: 150,
    highestFirst: true,
    sortBy: ({ glance }) => glance.figures?.nodes ?? null,
    cell: ({ glance }) => <Nodes glance={glance} />,
  },
  {
    id: 'disk',
    label: 'Highest disk usage',
    width: 220,
    highestFirst: true,
    sortBy: ({ glance }) => glance.fullestDisk?.percent ?? null,
    text: ({ glance }) => glance.fullestDisk?.node ?? '',
    cell: ({ glance }) => <FullestDisk glance={glance} />,
  },
  {
    id: 'address',
    label: 'Connection',
    width: 250,
    grow: true,
    priority: 2,
    sortBy: ({ connection }) => connection.address,
    text: ({ connection }) => connection.address,
    cell: ({ connection }) => (
      <span className={typography.mono} title={connection.address}>
        {connection.address}
      </span>
    ),
  },
  {
    id: 'since',
    label: 'Since',
    width: 76,
    align: 'right',
    highestFirst: true,
    sortBy: ({ glance }) => (glance.since === null ? null : Date.parse(glance.since)),
    cell: ({ glance }) =>
      glance.since === null ? <Dash label="no problems" /> : <RelativeTime at={glance.since} />,
  },
]

type SummaryProps = Pick<SavedConnection, 'glance'>

function Nodes({ glance: { figures: totals, link } }: SummaryProps) {
  if (totals === null) return <Dash label="unknown" />
  if (link.state !== 'connected')
    return <span className={typography.faint}>{formatCount(totals.nodes)} when last seen</span>
  if (totals.ready === totals.nodes) return formatCount(totals.nodes)
  return <ReplicaBar running={totals.ready} desired={totals.nodes} noun="nodes" />
}

/** Disks are measured once a minute. A value counts as stale after three missed measurements. */
const STALE_AFTER_MS = 3 * 60_000

function FullestDisk({ glance: { fullestDisk } }: SummaryProps) {
  const now = useNow()
  if (fullestDisk === null)
    return (
      <UnknownValue reason="Disk usage is measured one minute after Swarmdeck starts, and whenever you have the cluster open." />
    )
  const { node, percent, at } = fullestDisk
  const isStale = now - Date.parse(at) > STALE_AFTER_MS
  return (
    <span className={classes.disk} data-old={isStale || undefined} title={`Measured ${formatExact(at)}`}>
      <UsageBar percent={percent} warnAt={defaultWarnAt.disk} />
      <span
        className={classes.percent}
        data-level={isStale ? undefined : getUsageLevel(percent, defaultWarnAt.disk)}
      >
        {formatPercent(percent)}
      </span>
      <span className={classes.node}>{isStale ? `${node}, ${formatAge(at, now)} ago` : node}</span>
    </span>
  )
}
