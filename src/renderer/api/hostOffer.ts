// The one-time offer to install an always-on host. It is made when the user creates the first schedule or alert channel.
import { useLocalStorage } from '@mantine/hooks'
import { useConnections } from './clusterHooks.ts'

interface HostOffer {
  /** The cluster for which the offer is shown, or null if it is not shown. */
  readonly connectionId: string | null
  /** Shows the offer once, and only for an SSH cluster. Without an ID, it uses the first SSH cluster. */
  readonly make: (connectionId?: string) => void
  readonly dismiss: () => void
}

export function useHostOffer(): HostOffer {
  const { list } = useConnections()
  const [offer, setOffer] = useLocalStorage<{ connectionId: string | null } | null>({
    key: 'swarmdeck.hostOffer',
    defaultValue: null,
    getInitialValueInEffect: false,
  })
  return {
    connectionId: offer?.connectionId ?? null,
    make: (connectionId) => {
      const cluster = list?.find(
        ({ connection: { id, endpoint } }) => endpoint.kind === 'ssh' && id === (connectionId ?? id),
      )
      if (offer === null && cluster !== undefined) setOffer({ connectionId: cluster.connection.id })
    },
    dismiss: () => setOffer({ connectionId: null }),
  }
}
