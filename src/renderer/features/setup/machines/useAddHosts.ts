// Adds the entered servers to the setup. Missing usernames are looked up in ~/.ssh/config.
import { useCallback } from 'react'
import { useClient } from '../../../api/ApiProvider.tsx'
import type { ParsedHost } from '../parseHosts.ts'
import { useSetup } from '../setupContext.ts'
import { addHosts, withConfiguredUsers } from './addMachines.ts'

/** The returned function rejects and adds nothing if ~/.ssh/config cannot be read. */
export function useAddHosts(): (hosts: readonly ParsedHost[]) => Promise<void> {
  const { change } = useSetup()
  const client = useClient()
  return useCallback(
    async (hosts) => {
      const names = hosts.flatMap((each) => [each, ...each.jump]).map(({ host }) => host)
      const users = await client.connections.configuredUsers({ hosts: [...new Set(names)] })
      change((setup) => addHosts(setup.choices, withConfiguredUsers(hosts, users)).choices)
    },
    [client, change],
  )
}
