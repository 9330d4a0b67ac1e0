// Replaces or discards a draft, and lets the user undo that.
import { Button } from '@mantine/core'
import { notifications } from '@mantine/notifications'
import type { Draft } from '#api/draftStore.ts'

const UNDO_TIMEOUT_MS = 30_000
let noticeCount = 0

/**
 * @param show opens the draft's form after an undo
 * @param operation the ID of the operation that applies `next`
 */
export function replaceDraft<T>(
  draft: Draft<T>,
  next: T | null,
  show?: () => void,
  operation?: string,
): void {
  const discarded = draft.get().value
  draft.replace(next, operation)
  if (discarded === null) return
  noticeCount += 1
  const id = `discardedDraft-${noticeCount}`
  const undo = () => {
    notifications.hide(id)
    replaceDraft(draft, discarded, show)
    show?.()
  }
  notifications.show({
    id,
    title: 'Draft discarded',
    message: (
      <Button size="xs" variant="default" onClick={undo}>
        Undo
      </Button>
    ),
    autoClose: UNDO_TIMEOUT_MS,
  })
}
