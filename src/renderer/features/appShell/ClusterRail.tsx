// The leftmost bar: a health badge for each cluster, plus Add and Settings buttons.
import { ActionIcon, Tooltip } from '@mantine/core'
import { IconPlus, IconSettings } from '@tabler/icons-react'
import { Link } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { useConnections, useTransportStatus, type SavedConnection } from '#api/clusterHooks.ts'
import { HexBadge } from '#ui/chart/HexBadge.tsx'
import typography from '#ui/typography.module.css'
import { useConnectionDialogs } from '../connections/connectionDialogsContext.ts'
import { describeCluster, getProblemCount, getClusterStatus } from '#shared/state/connectionStatus.ts'
import { distinctInitials } from './distinctInitials.ts'
import classes from './ClusterRail.module.css'

/** Minimum number of clusters at which the badges use the compact layout. */
const COMPACT_CLUSTER_COUNT = 14

export function ClusterRail({ current }: { readonly current: string | null }) {
  const { list } = useConnections()
  const initials = distinctInitials((list ?? []).map(({ connection }) => connection.name))
  const dialogs = useConnectionDialogs()
  const isBackendConnected = useTransportStatus().state === 'open'
  return (
    <nav className={classes.rail} aria-label="Clusters" data-stale={!isBackendConnected || undefined}>
      <Tooltip label="Your clusters" position="right">
        <Link to={address.welcome} className={classes.logo} aria-label="Your clusters">
          <Logo size={26} />
        </Link>
      </Tooltip>
      <ul className={classes.clusters} data-many={(list?.length ?? 0) >= COMPACT_CLUSTER_COUNT || undefined}>
        {(list ?? []).map((saved) => (
          <Badge
            key={saved.connection.id}
            saved={saved}
            initials={initials.get(saved.connection.name)}
            isCurrent={saved.connection.id === current}
          />
        ))}
      </ul>
      <Tooltip label="Add a cluster" position="right">
        <ActionIcon aria-label="Add a cluster" onClick={() => dialogs.add()}>
          <IconPlus size={18} stroke={1.6} aria-hidden />
        </ActionIcon>
      </Tooltip>
      <span className={classes.spacer} />
      <Tooltip label="Settings" position="right">
        <ActionIcon component={Link} to={address.settings} aria-label="Settings">
          <IconSettings size={18} stroke={1.6} aria-hidden />
        </ActionIcon>
      </Tooltip>
    </nav>
  )
}

interface BadgeProps {
  readonly saved: SavedConnection
  readonly initials: string | undefined
  readonly isCurrent: boolean
}

function Badge({ saved, initials, isCurrent }: BadgeProps) {
  const { connection, glance } = saved
  const { status } = getClusterStatus(glance)
  const name = `${connection.name}${connection.demo ? ' (demo)' : ''}`
  const description = `${name}: ${describeCluster(glance)}`
  return (
    <li className={classes.cluster} data-current={isCurrent || undefined}>
      <Tooltip label={description} position="right">
        <Link
          to={address.overview(connection.id)}
          {...(isCurrent ? { 'aria-current': 'true' as const } : {})}
        >
          <span className={typography.visuallyHidden}>{description}</span>
          <HexBadge
            name={connection.name}
            initials={initials}
            status={status}
            count={isCurrent ? 0 : getProblemCount(glance)}
            selected={isCurrent}
          />
        </Link>
      </Tooltip>
    </li>
  )
}

/**
 * The Swarmdeck logo, drawn in the current text color. It is hidden from screen readers, so a link that
 * contains it needs a label.
 */
function Logo({ size }: { readonly size: number }) {
  return (
    <svg
      width={size}
      height={size}
      viewBox="0 0 24 24"
      fill="none"
      stroke="currentColor"
      strokeWidth="1.7"
      strokeLinejoin="round"
      aria-hidden="true"
    >
      <path d="M12 1.75 16.29 4.23V9.17L12 11.65 7.71 9.17V4.22Z" fill="currentColor" />
      <path d="M6.62 11.2 10.9 13.67V18.62L6.62 21.1 2.33 18.62V13.67Z" />
      <path d="M17.38 11.2 21.67 13.67V18.62L17.38 21.1 13.1 18.62V13.67Z" />
    </svg>
  )
}
