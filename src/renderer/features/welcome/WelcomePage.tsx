// The start page. It gives an overview of all clusters and lets admins add a cluster.
import { useQuery } from '@tanstack/react-query'
import { useClient } from '#api/ApiProvider.tsx'
import { appInfoQuery } from '#api/queries.ts'
import { Button } from '@mantine/core'
import { IconArrowRight } from '@tabler/icons-react'
import { useConnections } from '#api/clusterHooks.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { PageHeader } from '#ui/page/PageHeader.tsx'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { useGlobalRoleBlock } from '../actions/useDisabledReason.ts'
import { formatStatusCounts } from '#shared/state/connectionStatus.ts'
import { usePageTitle } from '#ui/page/usePageTitle.ts'
import { NewSwarmBanner } from './NewSwarmBanner.tsx'
import { SetupList } from '../setup/SetupList.tsx'
import { DraftList } from './DraftList.tsx'
import { ClusterCard } from './ClusterCard.tsx'
import { DiscoveredHosts } from './DiscoveredHosts.tsx'
import { RecentActivity } from './RecentActivity.tsx'
import { ClusterListPage } from './ClusterListPage.tsx'
import { useOpenDemo } from './useOpenDemo.ts'
import classes from './WelcomePage.module.css'

/** With more clusters than this, the page shows a table instead of cards. */
const MAX_CARDS = 6

export function WelcomePage() {
  const { list, error } = useConnections()
  const { isPending } = useQuery(appInfoQuery(useClient()))
  const isAdmin = useGlobalRoleBlock() === null && !isPending
  usePageTitle('Your clusters')
  if (list !== null && list.length > MAX_CARDS) return <ClusterListPage list={list} />
  const isFirstRun = list?.length === 0
  return (
    <div className={classes.page}>
      <div className={classes.head}>
        <PageHeader
          title={isFirstRun ? 'Welcome' : 'Your clusters'}
          note={list === null ? undefined : formatStatusCounts(list.map((each) => each.glance))}
        />
      </div>
      <div className={classes.main}>
        {error !== null && <ErrorNotice error={error} title="Your clusters could not be read." />}
        {list === null && error === null && <LoadingRows label="Loading your clusters" />}
        {isFirstRun && !isAdmin && !isPending && (
          <EmptyState title="No clusters">Ask an admin to give your token access to a cluster.</EmptyState>
        )}
        {isFirstRun && isAdmin && (
          <>
            <NewSwarmBanner isFirst />
            <SetupList />
            <DemoInvitation />
          </>
        )}
        {list !== null && list.length > 0 && (
          <>
            <ul className={classes.cards}>
              {list.map((saved) => (
                <ClusterCard key={saved.connection.id} saved={saved} />
              ))}
            </ul>
            <DraftList />
            <SetupList />
            {isAdmin && <NewSwarmBanner />}
            {isAdmin && !list.some((each) => each.connection.demo) && <DemoInvitation />}
            <RecentActivity />
          </>
        )}
      </div>
      {isAdmin && (
        <aside className={classes.aside} aria-label="Add a cluster">
          <DiscoveredHosts isFirstRun={isFirstRun} />
        </aside>
      )}
    </div>
  )
}

function DemoInvitation() {
  const { openDemo, busy } = useOpenDemo()
  return (
    <section className={classes.hero}>
      <div className={classes.heroWords}>
        <h2>Explore a demo swarm</h2>
        <p>
          The demo swarm is simulated inside Swarmdeck. Tasks start, fail and move, and you can safely try
          everything.
        </p>
      </div>
      <div className={classes.heroActions}>
        <Button
          size="md"
          variant="default"
          loading={busy}
          rightSection={<IconArrowRight size={15} stroke={1.8} aria-hidden />}
          onClick={() => void openDemo()}
        >
          Open the demo swarm
        </Button>
      </div>
    </section>
  )
}
