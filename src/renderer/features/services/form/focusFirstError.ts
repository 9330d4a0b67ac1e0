import type { ServiceForm } from './formTypes.ts'

/** Waits one frame so that the field's section can expand first. */
export const focusFirstError = (form: ServiceForm, errors: Readonly<Record<string, unknown>>): void =>
  void requestAnimationFrame(() => form.getInputNode(Object.keys(errors)[0] ?? '')?.focus())
