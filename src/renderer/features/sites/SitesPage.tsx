// Lists every URL that the site checks know, with its state and certificate.
import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import type { MonitoredSite } from '../../../shared/model/apps/site.ts'
import { CHECK_LABEL } from '../../../shared/network/siteCheckUrls.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { useClusterSelect } from '../../api/clusterHooks.ts'
import { address } from '../../api/pageUrls.ts'
import { sitesQuery } from '../../api/queries.ts'
import { Dash } from '../../ui/Dash.tsx'
import { ObjectName } from '../../ui/ObjectName.tsx'
import { EmptyState } from '../../ui/page/EmptyState.tsx'
import { ListPage } from '../../ui/page/ListPage.tsx'
import { StatusLabel } from '../../ui/status/StatusLabel.tsx'
import type { Column, Facet, RowReason } from '../../ui/table/column.ts'
import { RowLink } from '../../ui/table/RowLink.tsx'
import { SiteLink } from '../siteChecks/SiteLink.tsx'
import { siteStatus } from '../siteChecks/SiteList.tsx'
import { ProxyCertificates } from './ProxyCertificates.tsx'
import { SiteCertificate } from './SiteCertificate.tsx'
import classes from './SitesPage.module.css'

const STATE_LABELS = { down: 'Down', up: 'Up', pending: 'Unknown', skipped: 'Not checked' }
const NO_SITES: readonly MonitoredSite[] = []

const idOf = ({ serviceId, url }: MonitoredSite): string => `${serviceId} ${url}`
const nameOf = ({ url, service }: MonitoredSite): string => url.replace(/^https?:\/\//, '') || service
const stateOf = ({ state }: MonitoredSite): string => STATE_LABELS[state]
const reasonOf = (site: MonitoredSite): RowReason | null =>
  siteStatus(site) === 'ok' || site.hint + site.text === 'Checking'
    ? null
    : { status: siteStatus(site), text: `${site.text}. ${site.hint}` }
const facets: readonly Facet<MonitoredSite>[] = [
  { id: 'state', label: 'State', kind: 'joined', of: stateOf, order: Object.values(STATE_LABELS) },
  { id: 'stack', label: 'Stack', kind: 'menu', of: ({ stack }) => stack ?? 'No stack' },
]

export function SitesPage() {
  const connection = useClusterSelect((state) => state.connection)
  const sites = useQuery(sitesQuery(useClient(), connection.id))
  const columns = useMemo(() => siteColumns(connection.id), [connection.id])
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
      error={sites.error}
      errorTitle="The sites could not be loaded"
      onRetry={() => void sites.refetch()}
      empty={
        <EmptyState title="No sites yet">
          A site is a domain that Traefik routes, or a URL in a service’s <code>{CHECK_LABEL}</code> label.
        </EmptyState>
      }
    >
      {connection.stacks === undefined && (
        <div className={classes.below}>
          <ProxyCertificates />
        </div>
      )}
    </ListPage>
  )
}

const siteColumns = (connectionId: string): readonly Column<MonitoredSite>[] => [
  {
    id: 'name',
    label: 'Site',
    width: 170,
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
    width: 110,
    sortBy: stateOf,
    cell: (site) => <StatusLabel status={siteStatus(site)}>{stateOf(site)}</StatusLabel>,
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
