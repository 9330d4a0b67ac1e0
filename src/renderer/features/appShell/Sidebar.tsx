// Navigation for the current cluster, with an object count and the worst status next to each page.
import { Tooltip } from '@mantine/core'
import { shallowEqual, useMediaQuery } from '@mantine/hooks'
import {
  IconApps,
  IconBell,
  IconBox,
  IconClockPlay,
  IconDatabase,
  IconHexagons,
  IconHistory,
  IconKey,
  IconLayoutDashboard,
  IconNetwork,
  IconPhoto,
  IconServer2,
  IconStack2,
  IconTopologyStar3,
  type TablerIcon,
} from '@tabler/icons-react'
import { NavLink } from 'react-router'
import { address } from '../../api/pageUrls.ts'
import { useClusterSelect, useConnectionId, type ClusterSnapshot } from '../../api/clusterHooks.ts'
import { formatCount } from '../../ui/format.ts'
import { StatusGlyph } from '../../ui/StatusGlyph.tsx'
import {
  summarizeApps,
  summarizeNetworks,
  summarizeNodes,
  summarizeServices,
  summarizeStacks,
  type SidebarSummary,
} from './sidebarSummaries.ts'
import classes from './Sidebar.module.css'
import { canOpenPage } from '../../api/useStackScope.ts'

interface NavItem {
  readonly name: string
  readonly to: (connectionId: string) => string
  readonly icon: TablerIcon
  readonly getSummary?: (state: ClusterSnapshot) => SidebarSummary
  /** Adds a gap above the item. */
  readonly startsGroup?: boolean
}

const navItems: readonly NavItem[] = [
  { name: 'Overview', to: address.overview, icon: IconLayoutDashboard },
  { name: 'Topology', to: address.topology, icon: IconTopologyStar3 },
  { name: 'Nodes', to: address.nodes, icon: IconServer2, getSummary: summarizeNodes, startsGroup: true },
  { name: 'Services', to: address.services, icon: IconBox, getSummary: summarizeServices },
  { name: 'Stacks', to: address.stacks, icon: IconStack2, getSummary: summarizeStacks },
  { name: 'Apps', to: address.apps, icon: IconApps, getSummary: summarizeApps },
  { name: 'Storage', to: address.storage, icon: IconDatabase },
  { name: 'Secrets & configs', to: address.secrets, icon: IconKey },
  { name: 'Networks', to: address.networks, icon: IconNetwork, getSummary: summarizeNetworks },
  { name: 'Images', to: address.images, icon: IconPhoto },
  { name: 'Activity', to: address.activity, icon: IconHistory, startsGroup: true },
  { name: 'Alerts', to: address.alerts, icon: IconBell },
  { name: 'Automation', to: address.automation, icon: IconClockPlay },
  { name: 'Cluster', to: address.cluster, icon: IconHexagons },
]

const emptySummary = (): SidebarSummary => ({ count: 0, worst: null, word: null })

export function Sidebar() {
  const isLive = useClusterSelect((state) => state.live)
  const connection = useClusterSelect((state) => state.connection)
  const isNarrow = useMediaQuery('(max-width: 1119px)', false, { getInitialValueInEffect: false })
  const allowed = navItems.filter(({ to }) => canOpenPage(connection, to(connection.id)))
  return (
    <nav className={classes.sidebar} aria-label="Cluster pages" data-stale={!isLive || undefined}>
      <ul className={classes.items}>
        {allowed.map((item) => (
          <li key={item.name} data-apart={item.startsGroup || undefined}>
            <NavItemLink item={item} isNarrow={isNarrow} />
          </li>
        ))}
      </ul>
    </nav>
  )
}

function NavItemLink({ item, isNarrow }: { readonly item: NavItem; readonly isNarrow: boolean }) {
  const connectionId = useConnectionId()
  const { count, worst, word } = useClusterSelect(item.getSummary ?? emptySummary, shallowEqual)
  const isKnown = useClusterSelect((state) => state.synced && state.problem === null)
  const Icon = item.icon
  const link = (
    <NavLink to={item.to(connectionId)} className={classes.item ?? ''}>
      <Icon size={16} stroke={1.6} aria-hidden />
      <span className={classes.name}>{item.name}</span>
      {isKnown && worst !== null && (
        <span className={classes.glyph}>
          <StatusGlyph status={worst} size={13} label={word ?? worst} />
        </span>
      )}
      {isKnown && item.getSummary !== undefined && (
        <span className={classes.count}>{formatCount(count)}</span>
      )}
    </NavLink>
  )
  // A wide sidebar needs no tooltip. Omit the Tooltip component, because it is slow to render even if
  // disabled.
  if (!isNarrow) return link
  return (
    <Tooltip label={item.name} position="right">
      {link}
    </Tooltip>
  )
}
