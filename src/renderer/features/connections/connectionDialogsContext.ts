import { createContext, useContext } from 'react'
import { AppError } from '#shared/errors.ts'
import type { Connection, DiscoveredEndpoint } from '#shared/model/connection.ts'

export interface ConnectionDialogActions {
  /** Opens the connection form, optionally prefilled. */
  add(discovered?: DiscoveredEndpoint): void
  /** Opens the form for a saved connection, optionally prefilled with another endpoint. */
  edit(connection: Connection, discovered?: DiscoveredEndpoint): void
  remove(connection: Connection): void
  verifyHostKey(connectionId: string): void
  /** Asks which private key to use. Needed if the server disconnects before the right key is tried. */
  promptForKey(connectionId: string): void
  /** Prompts for the missing password or passphrase. */
  promptForSecret(connectionId: string): void
  /** Prompts for the missing secrets of these connections, one at a time. */
  promptForSecrets(connectionIds: readonly string[]): void
}

export const ConnectionDialogsContext = createContext<ConnectionDialogActions | null>(null)

export function useConnectionDialogs(): ConnectionDialogActions {
  const dialogs = useContext(ConnectionDialogsContext)
  if (!dialogs) throw new AppError('internal', 'useConnectionDialogs was called outside ConnectionDialogs.')
  return dialogs
}
