import { createContext, useContext } from 'react'
import { AppError } from '../../../shared/errors.ts'
import type { Setup } from '../../../shared/model/setup.ts'
import type { Choose } from './setupStore.ts'

export interface SetupAtHand {
  /** Includes unsaved changes. */
  readonly setup: Setup
  /** Display names by server ID. */
  readonly names: ReadonlyMap<string, string>
  /** Stable across renders. */
  readonly change: (choose: Choose) => void
  /** Resolves once all changes are saved, and rejects if saving fails. */
  readonly saved: () => Promise<void>
}

export const SetupContext = createContext<SetupAtHand | null>(null)

export function useSetup(): SetupAtHand {
  const atHand = useContext(SetupContext)
  if (!atHand) throw new AppError('internal', 'useSetup must be used inside SetupPage.')
  return atHand
}
