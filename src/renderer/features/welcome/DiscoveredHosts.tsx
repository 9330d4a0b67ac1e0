// Hosts that can be added with one click: local Docker sockets, Docker contexts and ~/.ssh/config entries.
import { Button, TextInput } from '@mantine/core'
import {
  IconBrandDocker,
  IconPlugConnected,
  IconSearch,
  IconServer2,
  IconTerminal,
  type TablerIcon,
} from '@tabler/icons-react'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useNavigate } from 'react-router'
import type { DiscoveredEndpoint } from '#shared/model/connection.ts'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { discoveredEndpointsQuery } from '#api/queries.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { formatPlural } from '#ui/format.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import typography from '#ui/typography.module.css'
import { useConnectionDialogs } from '../connections/connectionDialogsContext.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import { groupDiscoveredHosts } from '../setup/groupDiscoveredHosts.ts'
import classes from './DiscoveredHosts.module.css'

const icons: Readonly<Record<DiscoveredEndpoint['source'], TablerIcon>> = {
  local: IconServer2,
  context: IconBrandDocker,
  sshConfig: IconTerminal,
}

export function DiscoveredHosts({ isFirstRun }: { readonly isFirstRun: boolean }) {
  const dialogs = useConnectionDialogs()
  return (
    <Panel
      title="Add a cluster"
      flush
      action={
        <Button
          variant="default"
          size="xs"
          leftSection={<IconPlugConnected size={14} stroke={1.6} aria-hidden />}
          onClick={() => dialogs.add()}
        >
          Add by address…
        </Button>
      }
    >
      {isFirstRun && (
        <p className={classes.intro}>
          Already have a swarm? Connect to a manager, a server that controls it. Swarmdeck installs nothing
          there.
        </p>
      )}
      <DiscoveredHostList />
    </Panel>
  )
}

/** The filterable host list, without the surrounding panel. */
export function DiscoveredHostList() {
  const client = useClient()
  const hostsQuery = useQuery(discoveredEndpointsQuery(client))
  const [filter, setFilter] = useState('')
  const hosts = hostsQuery.data ?? []
  const groups = groupDiscoveredHosts(hosts, filter)
  return (
    <>
      {hosts.length > 0 && (
        <div className={classes.filter}>
          <TextInput
            aria-label="Filter hosts"
            placeholder={`Filter ${formatPlural(hosts.length, 'host')}`}
            leftSection={<IconSearch size={14} stroke={1.6} aria-hidden />}
            value={filter}
            onChange={(event) => setFilter(event.currentTarget.value)}
          />
        </div>
      )}
      <div className={classes.list}>
        {hostsQuery.isPending && <LoadingRows label="Looking for Docker sockets, contexts and SSH hosts" />}
        {hostsQuery.isError && (
          <ErrorNotice
            error={errorData(hostsQuery.error)}
            title="Could not search this computer."
            onRetry={() => void hostsQuery.refetch()}
          />
        )}
        {hostsQuery.isSuccess && groups.length === 0 && (
          <p className={classes.none}>
            {hosts.length === 0
              ? 'No Docker socket, Docker context or SSH host was found on this computer. Add a cluster by its address.'
              : 'No matching hosts.'}
          </p>
        )}
        {groups.map((group) => (
          <section key={group.source}>
            <h3 className={classes.group}>
              {group.title}
              {group.source === 'local' ? '' : ` ${group.hosts.length}`}
            </h3>
            <ul className={classes.hosts}>
              {group.hosts.map((host) => (
                <HostRow key={`${host.name} ${host.address}`} host={host} />
              ))}
            </ul>
          </section>
        ))}
      </div>
    </>
  )
}

function HostRow({ host }: { readonly host: DiscoveredEndpoint }) {
  const client = useClient()
  const navigate = useNavigate()
  const dialogs = useConnectionDialogs()
  const [busy, setBusy] = useState(false)
  const Icon = icons[host.source]
  const add = async () => {
    setBusy(true)
    try {
      const { id } = await client.connections.add({ name: host.name, endpoint: host.endpoint })
      await navigate(address.overview(id))
    } catch (error) {
      setBusy(false)
      // Open the form, so that the user can fix a duplicate name or an incomplete address.
      if (errorData(error).code === 'input.invalid') dialogs.add(host)
      notifyError(error)
    }
  }
  return (
    <li className={classes.host}>
      <Icon size={16} stroke={1.6} aria-hidden />
      <div className={classes.text}>
        <div className={classes.name}>{host.name}</div>
        <div className={classes.address} title={host.address}>
          {host.address !== host.name && host.address}
        </div>
      </div>
      {host.savedAs === null ? (
        <Button
          variant="default"
          size="xs"
          loading={busy}
          aria-label={`Add ${host.name}`}
          onClick={() => void add()}
        >
          Add
        </Button>
      ) : (
        <span className={typography.small}>Saved</span>
      )}
    </li>
  )
}
