// Selects the Swarmdeck instance that the window shows: the local one or the always-on host. The choice survives restarts.
import { createContext, useContext } from 'react'
import type { Client } from '../../shared/contract/index.ts'
import type { AppErrorData } from '../../shared/errors.ts'
import { connectApi, type ConnectedApi } from './client.ts'
import type { Desktop } from './desktop.ts'
import { liveValue, type LiveValue } from './liveValue.ts'
import { relayedWire } from './relayedWire.ts'

export interface ShownHost {
  readonly name: string
  readonly own: Client
  /** The error of the last connection attempt. */
  readonly trouble: LiveValue<AppErrorData | null>
}

const key = 'swarmdeck.shownHost'
const placeKey = (host: string | null): string => `swarmdeck.place.${host ?? ''}`

export const ShownHostContext = createContext<ShownHost | null>(null)
/** Null while the window shows the local instance. */
export const useShownHost = (): ShownHost | null => useContext(ShownHostContext)

interface Connected {
  readonly program: ConnectedApi
  readonly host: ShownHost | null
  readonly desktop: Desktop | null
}

/** Connects the page to the Swarmdeck that this window shows. */
export function connectShown(): Connected {
  const own = connectApi()
  const desktop = window.swarmdeckWire === undefined ? null : { client: own.desktop, wire: own.wire }
  const name = restoreChoice(window)
  if (name === null) return { program: own, host: null, desktop }
  const trouble = liveValue<AppErrorData | null>(null)
  return {
    program: connectApi(relayedWire(own.client, name, trouble.set)),
    host: { name, own: own.client, trouble },
    desktop,
  }
}

interface Page extends Pick<Window, 'localStorage' | 'addEventListener'> {
  readonly sessionStorage: Pick<Storage, 'getItem' | 'setItem'>
}

/**
 * Each window keeps its own choice across reloads, in session storage. Local storage holds the choice of the window that was used
 * last, which a new window and the next start inherit.
 */
export function restoreChoice(page: Page): string | null {
  const name = (page.sessionStorage.getItem(key) ?? page.localStorage.getItem(key)) || null
  page.sessionStorage.setItem(key, name ?? '')
  // A Cmd-click on macOS reaches a window without focusing it.
  for (const event of ['focus', 'pointerdown']) page.addEventListener(event, () => shareChoice(page))
  return name
}

function shareChoice({ localStorage, sessionStorage }: Page): void {
  const name = sessionStorage.getItem(key)
  if (name) localStorage.setItem(key, name)
  else localStorage.removeItem(key)
}

/** Saves the page to restore when switching back. @param host null for this computer */
export const rememberPlace = (host: string | null, place: string): void =>
  sessionStorage.setItem(placeKey(host), place)

/** Reloads the window so that no state leaks between instances. @param path defaults to the last page visited on that host */
export function show(host: string | null, place = sessionStorage.getItem(placeKey(host)) ?? '/'): void {
  sessionStorage.setItem(key, host ?? '')
  shareChoice(window)
  history.replaceState(null, '', `#${place}`)
  location.reload()
}
