// The client for desktop-only features.
import { createContext, useContext } from 'react'
import type { DesktopContract } from '#shared/contract/desktop.ts'
import type { Client } from '#shared/contract/index.ts'
import type { LiveValue } from './liveValue.ts'
import type { TransportStatus } from './transportStatus.ts'

export type DesktopClient = Client<DesktopContract>['desktop']

export interface Desktop {
  readonly client: DesktopClient
  readonly transportStatus: LiveValue<TransportStatus>
}

export const DesktopContext = createContext<Desktop | null>(null)

/** Null in a browser. */
export const useDesktop = (): Desktop | null => useContext(DesktopContext)
