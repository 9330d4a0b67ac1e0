// Switches the window between this computer and its always-on host.
import { useNavigate } from 'react-router'
import { address } from '../../api/addresses.ts'
import { rememberPlace, show, useShownHost } from '../../api/shownHost.ts'

/** Pass the host's name, or null for this computer. */
export function useShow(): (host: string | null, place?: string) => void {
  const navigate = useNavigate()
  const shown = useShownHost()
  const leave = async (host: string | null, place?: string): Promise<void> => {
    rememberPlace(shown?.name ?? null, location.hash.slice(1))
    // A form with unsaved changes blocks this navigation and asks for confirmation.
    await navigate(address.welcome, { replace: true })
    if (location.hash === `#${address.welcome}`) show(host, place)
  }
  return (host, place) => void leave(host, place)
}
