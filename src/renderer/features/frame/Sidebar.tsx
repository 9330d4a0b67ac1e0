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
import { address } from '../../api/addresses.ts'
import { useClusterSelect, useConnectionId, type ClusterPicture } from '../../api/cluster.ts'
import { formatCount } from '../../ui/format.ts'
import { StatusGlyph } from '../../ui/StatusGlyph.tsx'
import {
  appsFigure,
  networksFigure,
  nodesFigure,
  servicesFigure,
  stacksFigure,
  type PlaceFigure,
} from './placeFigures.ts'
import classes from './Sidebar.module.css'
import { mayOpen } from '../people/useOwnStacks.ts'

interface Place {
  readonly name: string
  readonly to: (connectionId: string) => string
  readonly icon: TablerIcon
  readonly figure?: (picture: ClusterPicture) => PlaceFigure
  /** Adds a gap above the item. */
  readonly apart?: boolean
}

const places: readonly Place[] = [
  { name: 'Overview', to: address.overview, icon: IconLayoutDashboard },
  { name: 'Topology', to: address.topology, icon: IconTopologyStar3 },
  { name: 'Nodes', to: address.nodes, icon: IconServer2, figure: nodesFigure, apart: true },
  { name: 'Services', to: address.services, icon: IconBox, figure: servicesFigure },
  { name: 'Stacks', to: address.stacks, icon: IconStack2, figure: stacksFigure },
  { name: 'Apps', to: address.apps, icon: IconApps, figure: appsFigure },
  { name: 'Storage', to: address.storage, icon: IconDatabase },
  { name: 'Secrets & configs', to: address.secrets, icon: IconKey },
  { name: 'Networks', to: address.networks, icon: IconNetwork, figure: networksFigure },
  { name: 'Images', to: address.images, icon: IconPhoto },
  { name: 'Activity', to: address.activity, icon: IconHistory, apart: true },
  { name: 'Alerts', to: address.alerts, icon: IconBell },
  { name: 'Automation', to: address.automation, icon: IconClockPlay },
  { name: 'Cluster', to: address.cluster, icon: IconHexagons },
]

const noFigure = (): PlaceFigure => ({ count: 0, worst: null, word: null })

export function Sidebar() {
  const isLive = useClusterSelect((picture) => picture.live)
  const connection = useClusterSelect((picture) => picture.connection)
  const isNarrow = useMediaQuery('(max-width: 1119px)', false, { getInitialValueInEffect: false })
  const open = places.filter(({ to }) => mayOpen(connection, to(connection.id)))
  return (
    <nav className={classes.sidebar} aria-label="Cluster pages" data-stale={!isLive || undefined}>
      <ul className={classes.items}>
        {open.map((place) => (
          <li key={place.name} data-apart={place.apart || undefined}>
            <PlaceLink place={place} isNarrow={isNarrow} />
          </li>
        ))}
      </ul>
    </nav>
  )
}

function PlaceLink({ place, isNarrow }: { readonly place: Place; readonly isNarrow: boolean }) {
  const connectionId = useConnectionId()
  const { count, worst, word } = useClusterSelect(place.figure ?? noFigure, shallowEqual)
  const isKnown = useClusterSelect((picture) => picture.synced && picture.problem === null)
  const Icon = place.icon
  const link = (
    <NavLink to={place.to(connectionId)} className={classes.item ?? ''}>
      <Icon size={16} stroke={1.6} aria-hidden />
      <span className={classes.name}>{place.name}</span>
      {isKnown && worst !== null && (
        <span className={classes.glyph}>
          <StatusGlyph status={worst} size={13} label={word ?? worst} />
        </span>
      )}
      {isKnown && place.figure !== undefined && <span className={classes.count}>{formatCount(count)}</span>}
    </NavLink>
  )
  // Even disabled tooltips take a noticeable time to render.
  if (!isNarrow) return link
  return (
    <Tooltip label={place.name} position="right">
      {link}
    </Tooltip>
  )
}
