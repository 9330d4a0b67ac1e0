// A fake of the backend's draft store, for component tests. Reuse it in a second render to simulate a restart.
import type { DraftId, StoredDraft } from '#shared/contract/drafts.ts'

const keyOf = ({ connectionId, form, subject }: DraftId): string => `${connectionId} ${form} ${subject}`

export function fakeDrafts() {
  const stored = new Map<string, StoredDraft>()
  const save = ({ text, operation, ...id }: DraftId & Pick<StoredDraft, 'text' | 'operation'>) => {
    const result = { savedAt: new Date().toISOString(), isPersistent: true }
    stored.set(keyOf(id), { text, operation, ...result })
    return result
  }
  const answers = {
    'drafts.get': (id: DraftId) => stored.get(keyOf(id)) ?? null,
    'drafts.save': save,
    'drafts.remove': (id: DraftId) => void stored.delete(keyOf(id)),
  }
  return {
    answers,
    set: (id: DraftId, value: unknown, operation: string | null = null): void =>
      void save({ ...id, text: JSON.stringify(value), operation }),
    get: (id: DraftId): unknown => JSON.parse(stored.get(keyOf(id))?.text ?? 'null'),
  }
}
