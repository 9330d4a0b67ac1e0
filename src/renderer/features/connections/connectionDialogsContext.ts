import { createContext, useContext } from 'react'
import { AppError } from '../../../shared/errors.ts'
import type { Connection, FoundPlace } from '../../../shared/model/connection.ts'

export interface ConnectionDialogActions {
  /** Opens the connection form, optionally prefilled. */
  add(place?: FoundPlace): void
  /** Opens the form for a saved connection, optionally prefilled with another endpoint. */
  edit(connection: Connection, place?: FoundPlace): void
  remove(connection: Connection): void
  meet(connectionId: string): void
  /** For servers that disconnect before the right private key is tried. */
  askKey(connectionId: string): void
  /** Prompts for the missing password or passphrase. */
  askSecret(connectionId: string): void
  /** Prompts for each connection in turn. */
  askSecrets(connectionIds: readonly string[]): void
}

export const ConnectionDialogsContext = createContext<ConnectionDialogActions | null>(null)

export function useConnectionDialogs(): ConnectionDialogActions {
  const dialogs = useContext(ConnectionDialogsContext)
  if (!dialogs) throw new AppError('internal', 'useConnectionDialogs was called outside ConnectionDialogs.')
  return dialogs
}
