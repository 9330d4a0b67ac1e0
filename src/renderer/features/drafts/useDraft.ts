// Connects components to drafts.
import { useWindowEvent } from '@mantine/hooks'
import { useEffect, useState } from 'react'
import { useApi } from '#api/ApiProvider.tsx'
import { useLiveValue } from '#api/clusterHooks.ts'
import { NO_DRAFT, type Draft, type DraftKey, type DraftState } from '#api/draftStore.ts'
import { isPrefilled } from './prefillDraft.ts'
import { replaceDraft } from './replaceDraft.tsx'

export function useDraft<T>(key: DraftKey<T> | null): readonly [DraftState<T>, Draft<T>] {
  const { drafts } = useApi()
  const draft: Draft<T> = key === null ? NO_DRAFT : drafts.open(key)
  useEffect(() => void draft.load(), [draft])
  // The user may have edited the draft in another window.
  useWindowEvent('focus', () => void draft.load())
  return [useLiveValue(draft), draft]
}

export interface FormDraft<T> {
  readonly state: DraftState<T>
  readonly draft: Draft<T>
  /** True if the form was filled in from a draft. */
  readonly isRestored: boolean
  /** Deletes the draft and stops saving. Call this when the form has been submitted. */
  readonly finish: () => void
  /** Like `finish`, but offers an undo, which calls `show` to open the form again. */
  readonly cancel: (show: () => void) => void
}

/**
 * Keeps a draft of a form that has its own state.
 * @param key null if the input must not be stored
 * @param value the form's input, or null if there is nothing to keep
 * @param restore fills in the form from a draft, or resets it if the draft was discarded
 */
export function useFormDraft<T>(
  key: DraftKey<T> | null,
  value: NoInfer<T> | null,
  restore: (value: NoInfer<T> | null) => void,
): FormDraft<T> {
  const [state, draft] = useDraft(key)
  const [adopted, setAdopted] = useState<{ version: number; isRestored: boolean } | null>(null)
  const [isFinished, setFinished] = useState(false)
  /* oxlint-disable react/set-state-in-effect -- the draft store is an external system */
  useEffect(() => {
    if (!state.isLoaded || isFinished) return
    if (adopted?.version !== state.version) {
      setAdopted({ version: state.version, isRestored: state.value !== null && !isPrefilled(state.value) })
      if (adopted !== null || state.value !== null) restore(state.value)
    } else if (draft.get() === state && JSON.stringify(value) !== JSON.stringify(state.value)) {
      draft.save(value)
      if (value === null) setAdopted({ ...adopted, isRestored: false })
    }
  }, [adopted, draft, isFinished, restore, state, value])
  /* oxlint-enable react/set-state-in-effect */
  return {
    state,
    draft,
    isRestored: adopted?.isRestored === true,
    finish: () => {
      setFinished(true)
      draft.save(null)
    },
    cancel: (show) => {
      setFinished(true)
      replaceDraft(draft, null, show)
    },
  }
}
