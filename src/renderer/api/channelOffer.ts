// The offer to add an alert channel, with which “Set up backups” ends.
import { useSessionStorage } from '@mantine/hooks'
import { useLocation } from 'react-router'

/** The offer stays on the page on which it was made. */
export function useChannelOffer() {
  const { pathname } = useLocation()
  const [page, setPage] = useSessionStorage<string | null>({
    key: 'swarmdeck.channelOffer',
    defaultValue: null,
    getInitialValueInEffect: false,
  })
  return { isMade: page === pathname, make: () => setPage(pathname), dismiss: () => setPage(null) }
}
