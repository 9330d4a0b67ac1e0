// Tells the user that a draft was restored, or how it is stored.
import { Button } from '@mantine/core'
import type { Draft, DraftState } from '#api/draftStore.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { replaceDraft } from './replaceDraft.tsx'
import classes from './DraftNotice.module.css'

interface DraftNoticeProps<T> {
  readonly state: DraftState<T>
  readonly draft: Draft<T>
  readonly isRestored: boolean
  /** True in a dialog. On a page, the notice spans the full width. */
  readonly isInline?: boolean
  /** By default, the draft is deleted and the user stays on the page. */
  readonly onDiscard?: () => void
}

export function DraftNotice<T>({ state, draft, isRestored, isInline, onDiscard }: DraftNoticeProps<T>) {
  const { value, error } = state
  if (value === null || (!isRestored && error === null)) return null
  return (
    <div className={classes.notice} role="status" aria-label="Draft" data-inline={isInline}>
      {error === null ? (
        <span>Your draft was restored.</span>
      ) : (
        <>
          <StatusGlyph status="warn" size={14} />
          <span>
            Your draft could not be saved, so keep this window open. {error.message} {error.hint}
          </span>
        </>
      )}
      <Button size="xs" variant="default" onClick={onDiscard ?? (() => replaceDraft(draft, null))}>
        Discard draft
      </Button>
    </div>
  )
}

/** Returns a status for the page header. It is empty if there is no saved draft. */
export function describeDraftStorage({ saved, error }: DraftState<unknown>): string {
  if (saved === null || error !== null) return ''
  return saved.isPersistent ? 'draft saved' : 'draft kept until Swarmdeck quits'
}
