// Picks the wizard page for a URL.
import type { Setup } from '../../../shared/model/setup.ts'

export type SetupStepId = 'machines' | 'check'

/**
 * Servers cannot be edited during a run, and the check page needs at least one server. Step names from earlier
 * releases all map to the check page.
 */
export function pageOf(
  { state, choices }: Pick<Setup, 'state' | 'choices'>,
  requestedStep: string | undefined,
): SetupStepId {
  if (state === 'running' || state === 'done') return 'check'
  return choices.machines.length === 0 || requestedStep === 'machines' ? 'machines' : 'check'
}
