import type { Setup } from '#shared/model/setup/setup.ts'

export type SetupStepId = 'machines' | 'check'

/**
 * Chooses the wizard page to show. Unknown step names, such as those in URLs from earlier releases, are
 * treated as `check`.
 */
export function resolveWizardPage(
  { state, choices }: Pick<Setup, 'state' | 'choices'>,
  requestedStep: string | undefined,
): SetupStepId {
  if (state === 'running' || state === 'done') return 'check'
  return choices.machines.length === 0 || requestedStep === 'machines' ? 'machines' : 'check'
}
