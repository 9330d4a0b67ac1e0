// Fills in a form from another page. The values travel in the form's draft, because they can contain a password
// and so must stay out of the URL and the history.
import type { Draft } from '#api/draftStore.ts'
import { replaceDraft } from './replaceDraft.tsx'

const prefilledValues = new WeakSet<object>()

/** True until the user edits the form, which saves a new value. */
export const isPrefilled = (value: unknown): boolean => value instanceof Object && prefilledValues.has(value)

/** Offers an undo if this replaces the user's input. `show` opens the form. */
export async function prefillDraft<T extends object>(
  draft: Draft<T>,
  value: T,
  show: () => void,
): Promise<void> {
  await draft.load()
  prefilledValues.add(value)
  if (isPrefilled(draft.get().value)) draft.replace(value)
  else replaceDraft(draft, value, show)
  show()
}
