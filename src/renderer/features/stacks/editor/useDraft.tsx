// React state for a stack's draft. The draft is saved on every change.
import { Button } from '@mantine/core'
import { notifications } from '@mantine/notifications'
import { useEffect, useState } from 'react'
import { useNavigate } from 'react-router'
import type { StackSource } from '../../../../shared/model/stack.ts'
import {
  deleteDraft,
  fingerprint,
  saveDraft,
  onRestored,
  readDraft,
  restoreDraft,
  type StackDraft,
} from '../../stackDrafts/stackDraft.ts'

interface DraftState {
  readonly draft: StackDraft | null
  readonly setDraft: (draft: StackDraft | null) => void
  /**
   * Deletes the draft and shows a notification with an Undo button. The button restores the draft and navigates
   * to `path`.
   */
  readonly discard: (path: string) => void
}

export function useDraft(key: string): DraftState {
  const [draft, setDraft] = useState(() => readDraft(key))
  const navigate = useNavigate()
  useEffect(
    () =>
      onRestored((each) => {
        if (each === key) setDraft(readDraft(key))
      }),
    [key],
  )
  const notifyDiscarded = (discarded: StackDraft, path: string): void => {
    const id = `discarded-${key}-${fingerprint(discarded.source)}`
    const undo = () => {
      notifications.hide(id)
      const other = readDraft(key)
      restoreDraft(key, discarded)
      // Restoring the old draft overwrites any newer draft, so let the user get the newer draft back.
      if (other !== null) notifyDiscarded(other, path)
      void navigate(path)
    }
    notifications.show({
      id,
      title: discarded.name === '' ? 'Draft discarded' : `Draft of ${discarded.name} discarded`,
      message: (
        <Button size="xs" variant="default" onClick={undo}>
          Undo
        </Button>
      ),
      autoClose: 30_000,
    })
  }
  return {
    draft,
    discard: (path) => {
      if (draft !== null) notifyDiscarded(draft, path)
      deleteDraft(key)
      setDraft(null)
    },
    setDraft: (next) => {
      if (next === null) deleteDraft(key)
      else saveDraft(key, next)
      setDraft(next)
    },
  }
}

/** `name` is the stack name, or empty if the user has not chosen a name yet. */
export const createDraft = (source: StackSource, name: string): StackDraft => ({
  name,
  source,
  begun: fingerprint(source),
})
