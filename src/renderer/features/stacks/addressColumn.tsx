// The stack list's Address column. It is not sortable, so that only the visible rows resolve their address.
import type { Service } from '#shared/model/swarm/service.ts'
import { findSiteTargets, mayHaveSites } from '#shared/network/siteCheckUrls.ts'
import { memoize } from '#shared/util/memoize.ts'
import { useCluster } from '#api/clusterHooks.ts'
import { Dash } from '#ui/Dash.tsx'
import type { Column } from '#ui/table/column.ts'
import { SiteLink } from '../siteChecks/SiteLink.tsx'
import type { StackRow } from './stackRows.ts'
import { findWorkloadAddress, NO_ADDRESS } from './workloadAddress.ts'

const getSearchText = memoize((service: Service): string =>
  [
    ...(mayHaveSites(service) ? findSiteTargets(service).map(({ url }) => url) : []),
    ...service.ports.map(({ published }) => published),
  ].join(' '),
)

export const addressColumn: Column<StackRow> = {
  id: 'address',
  label: 'Address',
  width: 160,
  grow: true,
  text: ({ services }) => services.map((service) => getSearchText(service)).join(' '),
  cell: ({ services }) => <StackAddress services={services} />,
}

function StackAddress({ services }: Pick<StackRow, 'services'>) {
  const address = findWorkloadAddress(services, useCluster())
  if (address === NO_ADDRESS) return <Dash label={address.text} />
  return (
    <span title={address.text}>{address.url === null ? address.text : <SiteLink url={address.url} />}</span>
  )
}
