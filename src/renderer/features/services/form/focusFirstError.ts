import type { ServiceForm } from './formTypes.ts'

/** Focuses the first invalid field. Waits one frame, so that a collapsed section can expand first. */
export const focusFirstError = (form: ServiceForm, errors: Readonly<Record<string, unknown>>): void =>
  void requestAnimationFrame(() => form.getInputNode(Object.keys(errors)[0] ?? '')?.focus())
