// The client for the Electron shell. Calls always go to this computer, even while the window shows an always-on host.
import { createContext, useContext } from 'react'
import type { DesktopContract } from '../../shared/contract/desktop.ts'
import type { Client } from '../../shared/contract/index.ts'
import type { LiveValue } from './liveValue.ts'
import type { TransportStatus } from './transportStatus.ts'

export type DesktopClient = Client<DesktopContract>['desktop']

export interface Desktop {
  readonly client: DesktopClient
  readonly wire: LiveValue<TransportStatus>
}

export const DesktopContext = createContext<Desktop | null>(null)

/** Null in a browser. */
export const useDesktop = (): Desktop | null => useContext(DesktopContext)
