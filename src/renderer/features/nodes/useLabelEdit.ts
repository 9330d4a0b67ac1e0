// State of the label editor. It keeps the original labels, because someone else may change them during the edit.
import { useState } from 'react'
import type { KeyValue } from '../../ui/KeyValueEditor.tsx'
import { includesEdit, labelsOf, pairsOf, sameLabels, type Labels } from './labelPairs.ts'

export interface LabelEdit {
  readonly pairs: readonly KeyValue[]
  /** The labels when the edit started. Only the difference from them is the user's change. */
  readonly from: Labels
  readonly edited: boolean
  readonly change: (pairs: readonly KeyValue[]) => void
  readonly discard: () => void
}

/** @param live the current labels. The edit ends once they include it. */
export function useLabelEdit(live: Labels): LabelEdit {
  const [edit, setEdit] = useState<Pick<LabelEdit, 'pairs' | 'from'> | null>(null)
  const [seen, setSeen] = useState(live)
  // Check only when the live labels change, because a half-typed row can match them by coincidence.
  if (!sameLabels(seen, live)) {
    setSeen(live)
    if (edit !== null && includesEdit(edit.from, labelsOf(edit.pairs), live)) setEdit(null)
  }
  return {
    pairs: edit?.pairs ?? pairsOf(live),
    from: edit?.from ?? live,
    edited: edit !== null,
    change: (pairs) => setEdit({ pairs, from: edit?.from ?? live }),
    discard: () => setEdit(null),
  }
}
