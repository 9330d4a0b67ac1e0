// Keeps a draft of a dialog's form.
import { useState, type ReactNode } from 'react'
import type { DraftId } from '#shared/contract/drafts.ts'
import { stableStringify } from '#shared/util/json.ts'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'
import type { DialogControl } from '#ui/dialog/openDialog.tsx'
import { DraftNotice } from './DraftNotice.tsx'
import { useFormDraft } from './useDraft.ts'

interface DialogFormState<Values> {
  readonly values: Values
  readonly initial: NoInfer<Values>
  readonly set: (values: NoInfer<Values>) => void
}

interface DialogDraft<Values> {
  /** Only the fields that the user edited, so that the other fields stay current. */
  readonly edits: Partial<Values>
  /** The values that the edits replace. */
  readonly before: Partial<Values>
}

const pick = <Values extends object>(values: Values, names: readonly string[]): Partial<Values> =>
  Object.assign<Partial<Values>, object>(
    {},
    Object.fromEntries(Object.entries(values).filter(([name]) => names.includes(name))),
  )

/**
 * @returns a notice for the top of the dialog, and a function that deletes the draft and closes the dialog. Call
 * it when the user submits or cancels. Escape and a click outside the dialog keep the draft.
 */
export function useDialogDraft<Values extends object>(
  id: DraftId | null,
  { values, initial, set }: DialogFormState<Values>,
  control: Pick<DialogControl, 'close'>,
): { readonly notice: ReactNode; readonly close: () => void } {
  const [restoredBefore, setRestoredBefore] = useState<Partial<Values>>({})
  const initialFields = new Map(Object.entries(initial))
  const edited = Object.entries(values)
    .filter(([name, value]) => stableStringify(value) !== stableStringify(initialFields.get(name)))
    .map(([name]) => name)
  const before = pick({ ...initial, ...restoredBefore }, edited)
  const formDraft = useFormDraft<DialogDraft<Values>>(
    id,
    edited.length === 0 ? null : { edits: pick(values, edited), before },
    (draft) => {
      set({ ...initial, ...draft?.edits })
      setRestoredBefore(draft?.before ?? {})
    },
  )
  const isOutdated = stableStringify(before) !== stableStringify(pick(initial, edited))
  return {
    close: () => {
      formDraft.finish()
      control.close()
    },
    notice: (
      <>
        <DraftNotice {...formDraft} isInline />
        {isOutdated && (
          <AttentionNotice tone="warn" title="These settings changed after you started this draft">
            If you continue, your draft replaces the newer values. Discard it to see them.
          </AttentionNotice>
        )}
      </>
    ),
  }
}
