// Lists every URL that the site checks know, with its state, uptime and certificate.
import { useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import { toSiteName, UPTIME_DAYS, type MonitoredSite, type SiteUptime } from '#shared/model/apps/site.ts'
import { CHECK_LABEL } from '#shared/network/siteCheckUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { sitesQuery, siteUptimeQuery } from '#api/queries.ts'
import { useClusterHost } from '#api/useClusterHost.ts'
import { Dash } from '#ui/Dash.tsx'
import { HostNotice } from '#ui/notice/HostNotice.tsx'
import { ObjectName } from '#ui/ObjectName.tsx'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { ListPage } from '#ui/page/ListPage.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import type { Column, Facet, RowReason } from '#ui/table/column.ts'
import { RowLink } from '#ui/table/RowLink.tsx'
import { SiteLink } from '../siteChecks/SiteLink.tsx'
import { siteStatus } from '../siteChecks/SiteList.tsx'
import { OutagesPane } from './OutagesPane.tsx'
import { ProxyCertificates } from './ProxyCertificates.tsx'
import { SiteCertificate } from './SiteCertificate.tsx'
import classes from './SitesPage.module.css'
import { UptimeBars } from './UptimeBars.tsx'

const STATE_LABELS = { down: 'Down', up: 'Up', pending: 'Unknown', skipped: 'Skipped' }
const NO_SITES: readonly MonitoredSite[] = []

const idOf = ({ serviceId, url }: MonitoredSite): string => `${serviceId} ${url}`
const nameOf = ({ url, service }: MonitoredSite): string => toSiteName(url) || service
const stateOf = ({ state }: MonitoredSite): string => STATE_LABELS[state]
const reasonOf = (site: MonitoredSite): RowReason | null =>
  siteStatus(site) === 'ok' || (site.state === 'pending' && site.hint === '')
    ? null
    : { status: siteStatus(site), text: `${site.text}. ${site.hint}` }
const facets: readonly Facet<MonitoredSite>[] = [
  { id: 'state', label: 'State', kind: 'joined', of: stateOf, order: Object.values(STATE_LABELS) },
  { id: 'stack', label: 'Stack', kind: 'menu', of: ({ stack }) => stack ?? 'No stack' },
]

export function SitesPage() {
  const connection = useClusterSelect((state) => state.connection)
  const client = useClient()
  const sites = useQuery(sitesQuery(client, connection.id))
  const uptime = useQuery(siteUptimeQuery(client, connection.id, useClusterHost().state))
  const columns = useMemo(() => siteColumns(connection.id, uptime.data), [connection.id, uptime.data])
  const [chosenId, setOpenId] = useState<string | null>(null)
  const openId = sites.data?.some((site) => idOf(site) === chosenId) ? chosenId : null
  return (
    <ListPage
      title="Sites"
      rows={sites.data ?? NO_SITES}
      columns={columns}
      facets={facets}
      rowId={idOf}
      rowName={nameOf}
      reason={reasonOf}
      loading={sites.isPending ? 'Loading sites' : null}
      onOpen={(site) => setOpenId(idOf(site))}
      pane={OutagesPane}
      paneBelow
      paneControl={{ id: openId, onChange: setOpenId }}
      note={<HostNotice subject="outages" connectionId={connection.id} inset />}
      error={sites.error ?? uptime.error}
      errorTitle={`The ${sites.error ? 'sites' : 'uptime'} could not be loaded.`}
      onRetry={() => void (sites.error ? sites : uptime).refetch()}
      empty={
        <EmptyState title="No sites yet">
          A site is a domain that Traefik routes, or a URL in a service’s <code>{CHECK_LABEL}</code> label.
        </EmptyState>
      }
    >
      {connection.stacks === undefined && openId === null && (
        <div className={classes.below}>
          <ProxyCertificates />
        </div>
      )}
    </ListPage>
  )
}

function siteColumns(
  connectionId: string,
  all: readonly SiteUptime[] | undefined,
): readonly Column<MonitoredSite>[] {
  const uptimes = new Map(all?.map((each) => [each.site, each]))
  const renderBars = (site: MonitoredSite) => all && <UptimeBars uptime={uptimes.get(nameOf(site))} />
  return [
    {
      id: 'name',
      label: 'Site',
      width: 150,
      characters: (site) => nameOf(site).length,
      hideable: false,
      sortBy: nameOf,
      cell: ({ url }) => (url === '' ? <Dash label="no URL" /> : <SiteLink url={url} />),
    },
    {
      id: 'service',
      label: 'Service',
      width: 110,
      characters: ({ service }) => service.length,
      priority: 1,
      sortBy: ({ service }) => service,
      text: ({ service }) => service,
      cell: ({ service, stack }) => (
        <RowLink to={address.service(connectionId, service)} className="quiet">
          <ObjectName name={service} stack={stack} />
        </RowLink>
      ),
    },
    {
      id: 'state',
      label: 'Now',
      width: 100,
      sortBy: stateOf,
      cell: (site) => <StatusLabel status={siteStatus(site)}>{stateOf(site)}</StatusLabel>,
    },
    {
      id: 'uptime',
      label: `Last ${UPTIME_DAYS} days`,
      width: 254,
      wide: { label: `Last ${UPTIME_DAYS} days`, width: 344, cell: renderBars },
      sortBy: (site) => uptimes.get(nameOf(site))?.percent ?? null,
      cell: renderBars,
    },
    {
      id: 'certificate',
      label: 'Certificate',
      width: 250,
      grow: true,
      sortBy: ({ certificate }) => certificate?.validTo ?? null,
      text: ({ certificate }) => [certificate?.issuer, ...(certificate?.names ?? [])].join(' '),
      cell: (site) => <SiteCertificate site={site} />,
    },
  ]
}
