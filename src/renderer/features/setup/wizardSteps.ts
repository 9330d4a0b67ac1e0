import type { Setup } from '../../../shared/model/setup.ts'

export type SetupStepId = 'machines' | 'check'

/**
 * Chooses the wizard page to show. The servers page is unavailable while setup is running.
 * The check page is unavailable until there is at least one server.
 * A URL with a step name from an earlier release opens the check page.
 */
export function resolveWizardPage(
  { state, choices }: Pick<Setup, 'state' | 'choices'>,
  requestedStep: string | undefined,
): SetupStepId {
  if (state === 'running' || state === 'done') return 'check'
  return choices.machines.length === 0 || requestedStep === 'machines' ? 'machines' : 'check'
}
