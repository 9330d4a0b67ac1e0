// Renders a cluster page and adds a banner if its data is stale. If the page cannot be shown, it explains
// why.
import { Button } from '@mantine/core'
import { useContext } from 'react'
import { Link, Navigate, Outlet, useLocation } from 'react-router'
import { findMovedUrl } from '#api/movedPages.ts'
import { address } from '#api/pageUrls.ts'
import { ClusterContext, useConnections, useLiveValue, useTransportStatus } from '#api/clusterHooks.ts'
import type { ClusterStore } from '#api/clusterStore.ts'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { TableTitleSuffixContext } from '#ui/table/TableTitleSuffixContext.ts'
import { StackAccessDenied } from './StackAccessDenied.tsx'
import { canOpenPage } from '#api/useStackScope.ts'
import { SwarmUnavailable } from './SwarmUnavailable.tsx'
import { ConnectionBanner } from './ConnectionBanner.tsx'
import { ClusterPlaceholder } from './ClusterPlaceholder.tsx'
import { clusterPageTitle, usePageTitle } from '#ui/page/usePageTitle.ts'
import classes from './Frame.module.css'

export function ClusterPages() {
  const store = useContext(ClusterContext)
  const { list } = useConnections()
  const { pathname, search } = useLocation()
  const movedUrl = findMovedUrl(pathname + search)
  if (movedUrl !== null) return <Navigate to={movedUrl} replace />
  if (store !== null) return <Pages store={store} />
  if (list !== null) return <ConnectionMissing />
  return (
    <div className={classes.gutter}>
      <LoadingRows label="Loading your clusters" />
    </div>
  )
}

function Pages({ store }: { readonly store: ClusterStore }) {
  const state = useLiveValue(store)
  const { pathname } = useLocation()
  const transport = useTransportStatus()
  const { connection, problem, synced, live } = state
  // Tasks load slowly in a large swarm. The Services and Stacks pages can render before the tasks have loaded.
  const worksWithoutTasks = [address.services, address.stacks].some(
    (toPath) => toPath(connection.id) === pathname,
  )
  const pageTitle = clusterPageTitle(pathname, (id) => state.nodesById.get(id)?.hostname)
  usePageTitle(`${pageTitle} · ${connection.name}${connection.demo ? ' (demo)' : ''}`)
  const scope = pathname === address.stacks(connection.id) ? null : 'of your stacks'
  const isConnected = transport.state === 'open' && state.link.state === 'connected'
  if (!canOpenPage(connection, pathname)) return <StackAccessDenied connection={connection} />
  // A `swarm.*` error, such as lost quorum, always replaces the page. Other errors may be temporary, so a page
  // that has already loaded stays visible with a warning that its data is stale.
  if (problem !== null && isConnected && (!synced || problem.code.startsWith('swarm.'))) {
    return <SwarmUnavailable problem={problem} connection={connection} onRetry={() => store.restart()} />
  }
  const hasLists = synced || state.nodes.length > 0
  if (!hasLists) return <ClusterPlaceholder state={state} />
  return (
    <>
      <ConnectionBanner state={state} />
      <div className={classes.page} data-stale={(synced && !live) || undefined}>
        <TableTitleSuffixContext value={connection.stacks === undefined ? null : scope}>
          {synced || worksWithoutTasks ? <Outlet /> : <ClusterPlaceholder state={state} />}
        </TableTitleSuffixContext>
      </div>
    </>
  )
}

/** Shown if the URL refers to a cluster that is not saved. */
function ConnectionMissing() {
  return (
    <div className={classes.centre}>
      <EmptyState
        isPage
        title="Cluster not found"
        action={
          <Button component={Link} to={address.welcome}>
            Show your clusters
          </Button>
        }
      >
        This link points to a connection that was removed or that belongs to another Swarmdeck installation.
      </EmptyState>
    </div>
  )
}
