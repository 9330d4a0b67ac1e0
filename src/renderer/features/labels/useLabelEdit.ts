// The state of the label editor. It remembers the original labels, so that the user's changes can be told
// apart from changes that someone else makes at the same time.
import { useState } from 'react'
import type { KeyValue } from '#ui/form/KeyValueEditor.tsx'
import { includesEdit, labelsOf, pairsOf, sameLabels, type Labels } from './labelPairs.ts'

export interface LabelEdit {
  readonly pairs: readonly KeyValue[]
  /** The labels when editing started. The user's changes are computed against this baseline. */
  readonly from: Labels
  readonly edited: boolean
  readonly change: (pairs: readonly KeyValue[]) => void
  readonly discard: () => void
}

/**
 * @param liveLabels the node's current labels. The draft is discarded once these labels include the user's
 * changes.
 */
export function useLabelEdit(liveLabels: Labels): LabelEdit {
  const [edit, setEdit] = useState<Pick<LabelEdit, 'pairs' | 'from'> | null>(null)
  const [previousLabels, setPreviousLabels] = useState(liveLabels)
  // Compare the draft with the node's labels only when those labels change. Comparing on every keystroke would
  // discard the draft whenever half-typed input happened to match the labels.
  if (!sameLabels(previousLabels, liveLabels)) {
    setPreviousLabels(liveLabels)
    if (edit !== null && includesEdit(edit.from, labelsOf(edit.pairs), liveLabels)) setEdit(null)
  }
  return {
    pairs: edit?.pairs ?? pairsOf(liveLabels),
    from: edit?.from ?? liveLabels,
    edited: edit !== null,
    change: (pairs) => setEdit({ pairs, from: edit?.from ?? liveLabels }),
    discard: () => setEdit(null),
  }
}
