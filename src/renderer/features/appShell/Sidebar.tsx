// Navigation for the current cluster, with an object count and the worst status next to each page.
import { shallowEqual } from '@mantine/hooks'
import type { TablerIcon } from '@tabler/icons-react'
import { memo } from 'react'
import { Link, useLocation } from 'react-router'
import {
  clusterPages,
  findParentPage,
  getPageUrl,
  matchClusterPage,
  type ClusterPage,
} from '../../api/clusterPages.ts'
import { useClusterSelect, useConnectionId, type ClusterSnapshot } from '../../api/clusterHooks.ts'
import { formatCount } from '../../ui/format.ts'
import { StatusGlyph } from '../../ui/status/StatusGlyph.tsx'
import { ProblemCount } from '../problems/ProblemCount.tsx'
import {
  summarizeApps,
  summarizeNodes,
  summarizeServices,
  summarizeStacks,
  type SidebarSummary,
} from './sidebarSummaries.ts'
import classes from './Sidebar.module.css'
import { canOpenPage } from '../../api/useStackScope.ts'

/** By the path of the page. */
const summarizers: Readonly<Record<string, (state: ClusterSnapshot) => SidebarSummary>> = {
  nodes: summarizeNodes,
  services: summarizeServices,
  stacks: summarizeStacks,
  apps: summarizeApps,
}

const emptySummary = (): SidebarSummary => ({ count: 0, worst: null, word: null })

export function Sidebar() {
  const isLive = useClusterSelect((state) => state.live)
  const connection = useClusterSelect((state) => state.connection)
  const openPage = matchClusterPage(useLocation().pathname)?.page
  const current = openPage && (findParentPage(openPage) ?? openPage)
  const allowed = clusterPages.filter((page) => canOpenPage(connection, getPageUrl(connection.id, page)))
  return (
    <nav className={classes.sidebar} aria-label="Cluster pages" data-stale={!isLive || undefined}>
      <ul className={classes.items}>
        {allowed.map(
          (page) =>
            page.icon !== undefined && (
              <li key={page.path} data-apart={page.startsGroup}>
                <NavItemLink page={page} icon={page.icon} isCurrent={page === current} />
              </li>
            ),
        )}
      </ul>
    </nav>
  )
}

interface NavItemLinkProps {
  readonly page: ClusterPage
  readonly icon: TablerIcon
  readonly isCurrent: boolean
}

const NavItemLink = memo(function NavItemLink({ page, icon: Icon, isCurrent }: NavItemLinkProps) {
  const summarize = summarizers[page.path]
  const connectionId = useConnectionId()
  const { count, worst, word } = useClusterSelect(summarize ?? emptySummary, shallowEqual)
  const isKnown = useClusterSelect((state) => state.synced && state.problem === null)
  return (
    <Link
      to={getPageUrl(connectionId, page)}
      className={classes.item}
      aria-current={isCurrent ? 'page' : undefined}
    >
      <Icon size={16} stroke={1.6} aria-hidden />
      <span className={classes.name}>{page.title}</span>
      {page.path === 'overview' && <ProblemCount />}
      {isKnown && worst !== null && (
        <span className={classes.glyph}>
          <StatusGlyph status={worst} size={13} label={word ?? worst} />
        </span>
      )}
      {isKnown && summarize !== undefined && <span className={classes.count}>{formatCount(count)}</span>}
    </Link>
  )
})
