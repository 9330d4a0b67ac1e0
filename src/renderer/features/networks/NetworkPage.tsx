import { useQuery } from '@tanstack/react-query'
import { Fragment } from 'react'
import { Link, useParams } from 'react-router'
import { type Network, type NetworkDetails } from '#shared/model/swarm/network.ts'
import { findDnsNameConflicts, type DnsNameConflict } from '#shared/network/dnsNameConflicts.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useCluster } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { networkQuery } from '#api/queries.ts'
import { CommandLine } from '#ui/CommandLine.tsx'
import { DetailHeader } from '#ui/page/DetailHeader.tsx'
import { DetailBody, DetailPage } from '#ui/page/DetailPage.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { DescriptionList } from '#ui/DescriptionList.tsx'
import { SummaryBar } from '#ui/page/SummaryBar.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { Pill } from '#ui/status/Pill.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { SimpleTable } from '#ui/table/SimpleTable.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { NotFound } from '#ui/page/NotFound.tsx'
import { networkRows, networkTraits } from './networkRows.ts'
import { HeaderActions } from '#ui/page/ObjectActions.tsx'
import { useNetworkActions } from './useNetworkActions.ts'

export function NetworkPage() {
  const { network: name = '' } = useParams()
  const { connection, networks, services } = useCluster()
  const found = networks.find((each) => each.name === name) ?? networks.find((each) => each.id === name)
  if (found === undefined) {
    return (
      <NotFound
        kind="network"
        reference={name}
        list={{ to: address.networks(connection.id), name: 'networks' }}
      />
    )
  }
  const members = networkRows([found], services)[0]?.services ?? []
  const users = members.map((each) => each.name)
  const ids = new Map(networks.map(({ id, name }) => [name, id]))
  const shared = findDnsNameConflicts(members, (each) => ids.get(each) ?? each).filter(
    ({ network }) => network === found.id,
  )
  return (
    <NetworkView key={found.id} connectionId={connection.id} network={found} users={users} shared={shared} />
  )
}

interface NetworkViewProps {
  readonly connectionId: string
  readonly network: Network
  readonly users: readonly string[]
  readonly shared: readonly DnsNameConflict[]
}

function NetworkView({ connectionId, network, users, shared }: NetworkViewProps) {
  const { id, name } = network
  const details = useQuery({
    ...networkQuery(useClient(), connectionId, id),
    // Polls because the manager gets no events when containers on other nodes attach or detach.
    refetchInterval: 10_000,
  })
  const traits = networkTraits(network)
  const actions = useNetworkActions(name, users)
  return (
    <DetailPage
      head={
        <DetailHeader
          crumb={{ label: 'Networks', to: address.networks(connectionId) }}
          title={name}
          pill={
            <Pill status={users.length > 0 ? 'ok' : 'idle'}>{users.length > 0 ? 'In use' : 'Unused'}</Pill>
          }
          note={traits.join(', ') || undefined}
          actions={<HeaderActions name={name} actions={actions} />}
        />
      }
    >
      <SummaryBar
        facts={[
          { label: 'Driver', value: network.driver },
          { label: 'Scope', value: network.scope },
          { label: 'Subnets', value: network.subnets.join(', ') || 'none' },
          {
            label: 'Stack',
            value:
              network.stack === null ? (
                'none'
              ) : (
                <Link to={address.stack(connectionId, network.stack)}>{network.stack}</Link>
              ),
          },
          { label: 'Created', value: <RelativeTime at={network.createdAt} suffix="ago" /> },
        ]}
      />
      <DetailBody>
        {details.error !== null && (
          <ErrorNotice
            error={errorData(details.error)}
            title={`${name} could not be read.`}
            onRetry={() => void details.refetch()}
          />
        )}
        {details.isPending && (
          <LoadingRows label={`Loading the details of ${name} from every node`} rows={6} />
        )}
        {details.data !== undefined && (
          <Details connectionId={connectionId} network={details.data} shared={shared} />
        )}
        <CommandLine commands={shellLine(['docker', 'network', 'inspect', '--verbose', name])} />
      </DetailBody>
    </DetailPage>
  )
}

interface DetailsProps {
  readonly connectionId: string
  readonly network: NetworkDetails
  readonly shared: readonly DnsNameConflict[]
}

function Details({ connectionId, network, shared }: DetailsProps) {
  const { services, containers, unread, ipam, options, peers, labels } = network
  const optionList = Object.entries(options).map(([key, value]) => (value === '' ? key : `${key}=${value}`))
  const labelList = Object.entries(labels).map(([key, value]) => (value === '' ? key : `${key}=${value}`))
  return (
    <>
      {shared.length > 0 && (
        <Panel title="Ambiguous DNS names" count={shared.length} flush>
          <SimpleTable
            label="Names that resolve to several services"
            rows={shared}
            rowId={({ name }) => name}
            overflow="break"
            columns={[
              {
                label: 'Name',
                mono: true,
                render: ({ name }) => <StatusLabel status="warn">{name}</StatusLabel>,
              },
              {
                label: 'Resolves to',
                render: ({ services: users }) =>
                  users.map((user, index) => (
                    <Fragment key={user}>
                      {index > 0 && ', '}
                      <Link to={address.service(connectionId, user)}>{user}</Link>
                    </Fragment>
                  )),
              },
            ]}
          />
        </Panel>
      )}
      <Panel title="Services" count={services.length} flush>
        <SimpleTable
          label={`Services of ${network.name}`}
          rows={services}
          rowId={(service) => service.id}
          overflow="break"
          empty="No services are attached to this network."
          columns={[
            {
              label: 'Service',
              render: (service) => (
                <Link to={address.service(connectionId, service.name)} className="quiet">
                  {service.name}
                </Link>
              ),
            },
            {
              label: 'Virtual address',
              mono: true,
              render: (service) => service.vip || 'none: DNS round robin',
            },
            { label: 'Aliases', mono: true, render: (service) => service.aliases.join(', ') },
          ]}
        />
      </Panel>
      <Panel title="Containers" count={containers.length} flush>
        <SimpleTable
          label={`Containers attached to ${network.name}`}
          rows={containers}
          rowId={(container) => container.id}
          overflow="break"
          empty={
            unread.length === 0
              ? 'No containers are attached.'
              : 'No containers are attached on the nodes that responded.'
          }
          columns={[
            { label: 'Container', mono: true, render: (container) => container.name },
            {
              label: 'Node',
              render: (container) => (
                <Link to={address.node(connectionId, container.nodeId)} className="quiet">
                  {container.hostname}
                </Link>
              ),
            },
            { label: 'Address', mono: true, render: (container) => container.address },
          ]}
        />
      </Panel>
      {unread.length > 0 && (
        <Panel title="Nodes not checked" count={unread.length} flush>
          <SimpleTable
            label="Nodes that were not checked"
            rows={unread}
            rowId={({ nodeId }) => nodeId}
            overflow="break"
            columns={[
              {
                label: 'Node',
                render: ({ nodeId, hostname }) => (
                  <Link to={address.node(connectionId, nodeId, 'details')}>{hostname}</Link>
                ),
              },
              { label: 'Reason', render: ({ why }) => why },
            ]}
          />
        </Panel>
      )}
      <Panel title="Addresses and options">
        <DescriptionList
          facts={[
            ...ipam.pools.map(({ subnet, gateway, range }) => ({
              label: 'Subnet',
              value: [subnet, gateway && `gateway ${gateway}`, range && `range ${range}`]
                .filter(Boolean)
                .join(', '),
            })),
            { label: 'Address driver', value: ipam.driver || 'default' },
            { label: 'IPv6', value: network.ipv6 ? 'on' : 'off' },
            { label: 'Options', value: optionList.join(', ') || 'none' },
            { label: 'Labels', value: labelList.join(', ') || 'none' },
            {
              label: 'Peer nodes',
              value: peers.map((peer) => peer.address).join(', ') || 'not reported by this manager',
            },
          ]}
        />
      </Panel>
    </>
  )
}
