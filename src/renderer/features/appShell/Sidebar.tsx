// Navigation for the current cluster, with the number of main objects.
import { Tooltip } from '@mantine/core'
import { useMediaQuery } from '@mantine/hooks'
import type { TablerIcon } from '@tabler/icons-react'
import { memo } from 'react'
import { Link, useLocation } from 'react-router'
import { isApp } from '#shared/apps/appStateLabels.ts'
import { memoize } from '#shared/util/memoize.ts'
import {
  clusterPages,
  findParentPage,
  getPageUrl,
  matchClusterPage,
  type ClusterPage,
} from '#api/clusterPages.ts'
import { useClusterSelect, useConnectionId, type ClusterSnapshot } from '#api/clusterHooks.ts'
import { formatCount } from '#ui/format.ts'
import typography from '#ui/typography.module.css'
import classes from './Sidebar.module.css'
import { canOpenPage } from '#api/useStackScope.ts'

/** By the path of the page. */
const countObjects = memoize(
  (
    services: ClusterSnapshot['services'],
    nodes: ClusterSnapshot['nodes'],
  ): Readonly<Record<string, number>> => ({
    stacks: new Set(services.flatMap(({ stack }) => stack ?? [])).size,
    services: services.length,
    apps: services.filter(({ labels }) => isApp(labels)).length,
    nodes: nodes.length,
  }),
)

export function Sidebar() {
  const connection = useClusterSelect((state) => state.connection)
  const isCollapsed = useMediaQuery('(width < 900px)', false, { getInitialValueInEffect: false })
  const openPage = matchClusterPage(useLocation().pathname)?.page
  const current = openPage && (findParentPage(openPage) ?? openPage)
  const allowed = clusterPages.filter((page) => canOpenPage(connection, getPageUrl(connection.id, page)))
  return (
    <nav className={classes.sidebar} aria-label="Cluster pages" data-collapsed={isCollapsed || undefined}>
      <ul className={classes.items}>
        {allowed.map(
          (page) =>
            page.icon !== undefined && (
              <li key={page.path} data-apart={page.startsGroup}>
                <NavItemLink
                  page={page}
                  icon={page.icon}
                  isCurrent={page === current}
                  isCollapsed={isCollapsed}
                />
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
  readonly isCollapsed: boolean
}

const NavItemLink = memo(function NavItemLink({
  page,
  icon: Icon,
  isCurrent,
  isCollapsed,
}: NavItemLinkProps) {
  const connectionId = useConnectionId()
  const count = useClusterSelect(({ synced, problem, services, nodes }) =>
    synced && problem === null ? countObjects(services, nodes)[page.path] : undefined,
  )
  return (
    <Tooltip label={page.title} position="right" disabled={!isCollapsed}>
      <Link
        to={getPageUrl(connectionId, page)}
        className={classes.item}
        aria-current={isCurrent ? 'page' : undefined}
      >
        <Icon size={16} stroke={1.6} aria-hidden />
        <span className={isCollapsed ? typography.visuallyHidden : classes.name}>{page.title}</span>
        {!isCollapsed && count !== undefined && <span className={classes.count}>{formatCount(count)}</span>}
      </Link>
    </Tooltip>
  )
})
