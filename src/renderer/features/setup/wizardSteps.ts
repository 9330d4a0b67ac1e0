// Picks the wizard page for a URL.
import type { Setup } from '../../../shared/model/setup.ts'

export type SetupStepId = 'machines' | 'check'

/**
 * Servers cannot be edited while setup is running, and the check page needs at least one server. URLs with step
 * names from earlier releases open the check page.
 */
export function pageOf(
  { state, choices }: Pick<Setup, 'state' | 'choices'>,
  requestedStep: string | undefined,
): SetupStepId {
  if (state === 'running' || state === 'done') return 'check'
  return choices.machines.length === 0 || requestedStep === 'machines' ? 'machines' : 'check'
}
