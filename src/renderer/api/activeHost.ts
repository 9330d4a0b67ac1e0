// Selects the Swarmdeck instance that the window shows: the local instance or the always-on host. The
// always-on host is an instance that runs on a server. The choice is saved across restarts.
import { createContext, useContext } from 'react'
import type { Client } from '../../shared/contract/index.ts'
import type { AppErrorData } from '../../shared/errors.ts'
import { connectApi, type ConnectedApi } from './client.ts'
import type { Desktop } from './desktop.ts'
import { liveValue, type LiveValue } from './liveValue.ts'
import { createRelayedTransport } from './relayedTransport.ts'

export interface ActiveHost {
  readonly name: string
  readonly localClient: Client
  /** The error of the last connection attempt. */
  readonly error: LiveValue<AppErrorData | null>
}

const STORAGE_KEY = 'swarmdeck.shownHost'
const lastPageKey = (host: string | null): string => `swarmdeck.place.${host ?? ''}`

export const ActiveHostContext = createContext<ActiveHost | null>(null)
/** Null while the window shows the local instance. */
export const useActiveHost = (): ActiveHost | null => useContext(ActiveHostContext)

interface HostConnection {
  readonly backend: ConnectedApi
  readonly host: ActiveHost | null
  readonly desktop: Desktop | null
}

/** Connects the page to the selected Swarmdeck instance, either local or on the always-on host. */
export function connectToActiveHost(): HostConnection {
  const local = connectApi()
  const desktop =
    window.swarmdeckWire === undefined
      ? null
      : { client: local.desktop, transportStatus: local.transportStatus }
  const name = restoreSelectedHost(window)
  if (name === null) return { backend: local, host: null, desktop }
  const error = liveValue<AppErrorData | null>(null)
  return {
    backend: connectApi(createRelayedTransport(local.client, name, error.set)),
    host: { name, localClient: local.client, error },
    desktop,
  }
}

interface Page extends Pick<Window, 'localStorage' | 'addEventListener'> {
  readonly sessionStorage: Pick<Storage, 'getItem' | 'setItem'>
}

/**
 * Returns the name of the always-on host that this window shows, or null for this computer. A reloaded window
 * keeps its selection. A new window takes the selection of the most recently used window.
 */
export function restoreSelectedHost(page: Page): string | null {
  const name = (page.sessionStorage.getItem(STORAGE_KEY) ?? page.localStorage.getItem(STORAGE_KEY)) || null
  page.sessionStorage.setItem(STORAGE_KEY, name ?? '')
  // Also listen for pointerdown, because a Cmd-click on macOS does not focus the window.
  for (const event of ['focus', 'pointerdown']) page.addEventListener(event, () => saveAsDefaultHost(page))
  return name
}

function saveAsDefaultHost({ localStorage, sessionStorage }: Page): void {
  const name = sessionStorage.getItem(STORAGE_KEY)
  if (name) localStorage.setItem(STORAGE_KEY, name)
  else localStorage.removeItem(STORAGE_KEY)
}

/**
 * Saves the current page, so that it reopens when the user switches back to this host.
 * @param host null for this computer
 */
export const rememberPage = (host: string | null, path: string): void =>
  sessionStorage.setItem(lastPageKey(host), path)

/**
 * Switches the window to another Swarmdeck instance. The window reloads, so that no old state remains.
 * @param path defaults to the last page visited on that host
 */
export function switchHost(
  host: string | null,
  path = sessionStorage.getItem(lastPageKey(host)) ?? '/',
): void {
  sessionStorage.setItem(STORAGE_KEY, host ?? '')
  saveAsDefaultHost(window)
  history.replaceState(null, '', `#${path}`)
  location.reload()
}
