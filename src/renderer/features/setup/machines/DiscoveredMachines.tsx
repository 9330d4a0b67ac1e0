// Suggests servers from ~/.ssh/config, SSH Docker contexts and the local Docker socket.
import { Checkbox, TextInput } from '@mantine/core'
import { IconSearch } from '@tabler/icons-react'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import type { DiscoveredEndpoint } from '#shared/model/connection.ts'
import { routeForEndpoint } from '#shared/model/setup/setupChoices.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { discoveredEndpointsQuery } from '#api/queries.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { groupDiscoveredHosts } from '../groupDiscoveredHosts.ts'
import { machineKey } from '../machineNames.ts'
import { useSetup } from '../setupContext.ts'
import { addDiscoveredHosts, withoutMachine } from './addMachines.ts'
import classes from '../Setup.module.css'

/** A filter field is shown if more than this many hosts are found. */
const FILTER_THRESHOLD = 8

export function DiscoveredMachines() {
  const { setup, change } = useSetup()
  const discoveryQuery = useQuery(discoveredEndpointsQuery(useClient()))
  const [filter, setFilter] = useState('')
  const hosts = (discoveryQuery.data ?? []).filter((each) => routeForEndpoint(each.endpoint) !== null)
  const { machines, shared } = setup.choices
  const machineIdsByKey = new Map(machines.map((each) => [machineKey(each, shared), each.id]))
  const findMachineId = (host: DiscoveredEndpoint): string | undefined => {
    const route = routeForEndpoint(host.endpoint)
    return route === null ? undefined : machineIdsByKey.get(machineKey({ id: 'found', way: route }, shared))
  }
  return (
    <Panel title="Found on this computer" count={hosts.length === 0 ? undefined : hosts.length}>
      {discoveryQuery.isPending && <LoadingRows label="Looking for SSH hosts and Docker contexts" />}
      {discoveryQuery.isError && (
        <ErrorNotice
          error={errorData(discoveryQuery.error)}
          title="Could not search this computer for SSH hosts and Docker contexts."
          onRetry={() => void discoveryQuery.refetch()}
        />
      )}
      {discoveryQuery.isSuccess && hosts.length === 0 && (
        <p className={classes.explanation}>
          Swarmdeck found no hosts in ~/.ssh/config, no Docker contexts that use SSH, and no local Docker
          installation.
        </p>
      )}
      {hosts.length > FILTER_THRESHOLD && (
        <TextInput
          aria-label="Filter servers"
          placeholder="Filter"
          leftSection={<IconSearch size={14} stroke={1.6} aria-hidden />}
          value={filter}
          onChange={(event) => setFilter(event.currentTarget.value)}
        />
      )}
      <div className={classes.discovered}>
        {groupDiscoveredHosts(hosts, filter).map((group) => (
          <section key={group.source}>
            <h3>{group.title}</h3>
            {group.hosts.map((host) => {
              const id = findMachineId(host)
              return (
                <Checkbox
                  key={`${host.name} ${host.address}`}
                  label={host.name}
                  description={host.address}
                  checked={id !== undefined}
                  disabled={id !== undefined && setup.inside.includes(id)}
                  onChange={() =>
                    change(({ choices }) =>
                      id === undefined
                        ? addDiscoveredHosts(choices, [host]).choices
                        : withoutMachine(choices, id),
                    )
                  }
                />
              )
            })}
          </section>
        ))}
      </div>
    </Panel>
  )
}
