import { address } from '../../api/addresses.ts'
import type { SavedConnection } from '../../api/cluster.ts'
import { Dash, UnknownValue } from '../../ui/Dash.tsx'
import { formatAge, formatCount, formatExact } from '../../ui/format.ts'
import { RelativeTime } from '../../ui/RelativeTime.tsx'
import { ReplicaBar } from '../../ui/ReplicaBar.tsx'
import { ShareBar, shareLevel } from '../../ui/ShareBar.tsx'
import { StatusWord } from '../../ui/StatusWord.tsx'
import type { Column } from '../../ui/table/column.ts'
import { RowLink } from '../../ui/table/RowLink.tsx'
import typography from '../../ui/typography.module.css'
import { useNow } from '../../ui/useNow.ts'
import { glanceStatus } from '../../../shared/model/connectionStatus.ts'
import { DemoMark, ReadOnlyMark, StacksMark } from '../frame/ClusterMarks.tsx'
import { formatPercent, usualWarnAt } from '../metrics/figureWords.ts'
import { ClusterMenu } from './ClusterMenu.tsx'
import { groupOf, groups } from './clusterStanding.ts'
import classes from './ClusterList.module.css'

export const clusterColumns = (
  onConnect: (connectionId: string) => void,
): readonly Column<SavedConnection>[] => [
  {
    id: 'status',
    label: 'Status',
    width: 136,
    hideable: false,
    sortBy: ({ glance }) => groups.indexOf(groupOf(glance)),
    text: ({ glance }) => glanceStatus(glance).word,
    cell: ({ glance }) => {
      const { status, word } = glanceStatus(glance)
      return <StatusWord status={status}>{word}</StatusWord>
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
        {connection.demo && <DemoMark />}
        {connection.readOnly && <ReadOnlyMark role={connection.role} />}
        <StacksMark stacks={connection.stacks} />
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
    label: 'Fullest disk',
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
  {
    id: 'actions',
    label: 'Actions',
    unlabelled: true,
    width: 48,
    align: 'right',
    hideable: false,
    cell: ({ connection, glance }) => (
      <ClusterMenu connection={connection} link={glance.link} onConnect={onConnect} />
    ),
  },
]

type GlanceProps = Pick<SavedConnection, 'glance'>

function Nodes({ glance: { figures, link } }: GlanceProps) {
  if (figures === null) return <Dash label="unknown" />
  if (link.state !== 'connected')
    return <span className={typography.faint}>{formatCount(figures.nodes)} when last seen</span>
  if (figures.ready === figures.nodes) return formatCount(figures.nodes)
  return <ReplicaBar running={figures.ready} desired={figures.nodes} noun="nodes" />
}

/** Disks are measured once a minute, so a value is stale after three missed readings. */
const oldMs = 3 * 60_000

function FullestDisk({ glance: { fullestDisk } }: GlanceProps) {
  const now = useNow()
  if (fullestDisk === null)
    return <UnknownValue reason="Disks are measured a minute after startup and while the cluster is open." />
  const { node, percent, at } = fullestDisk
  const isOld = now - Date.parse(at) > oldMs
  return (
    <span className={classes.disk} data-old={isOld || undefined} title={`Measured ${formatExact(at)}`}>
      <ShareBar percent={percent} warnAt={usualWarnAt.disk} />
      <span
        className={classes.percent}
        data-level={isOld ? undefined : shareLevel(percent, usualWarnAt.disk)}
      >
        {formatPercent(percent)}
      </span>
      <span className={classes.node}>{isOld ? `${node}, ${formatAge(at, now)} ago` : node}</span>
    </span>
  )
}
