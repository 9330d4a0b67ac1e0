import { createContext, useContext } from 'react'
import { AppError } from '#shared/errors.ts'
import type { Setup } from '#shared/model/setup/setup.ts'
import type { ChoicesUpdate } from './setupStore.ts'

export interface SetupContextValue {
  /** The saved setup with any unsaved changes applied. */
  readonly setup: Setup
  /** Display names by server ID. */
  readonly names: ReadonlyMap<string, string>
  /** Updates the setup's choices and saves them in the background. The function is stable across renders. */
  readonly change: (update: ChoicesUpdate) => void
  /** Resolves once all changes are saved, and rejects if saving fails. */
  readonly waitForSave: () => Promise<void>
}

export const SetupContext = createContext<SetupContextValue | null>(null)

export function useSetup(): SetupContextValue {
  const value = useContext(SetupContext)
  if (!value) throw new AppError('internal', 'useSetup must be used inside SetupPage.')
  return value
}
