import { useQuery } from '@tanstack/react-query'
import { useClient } from '#api/ApiProvider.tsx'
import { useDesktop } from '#api/desktop.ts'
import { backgroundQuery } from '#api/queries.ts'
import { useClusterHost } from '#api/useClusterHost.ts'

/** Names the machine that runs this Swarmdeck, for use after "on". */
export function useOwnName(): string {
  const machine = useQuery(backgroundQuery(useClient())).data?.alwaysOn
  const isDesktop = useDesktop() !== null
  if (machine?.here === true) return machine.name
  return isDesktop ? 'this computer' : 'the computer that runs Swarmdeck'
}

/** The name of the cluster's always-on host, if this installation has connected it. */
export function useHostName(connectionId: string): string | undefined {
  const { state, name } = useClusterHost(connectionId)
  return state === 'none' || state === 'notAttached' ? undefined : name
}
