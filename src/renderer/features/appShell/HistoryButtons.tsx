// Back and forward buttons, because the desktop window has no browser toolbar.
import { ActionIcon, Tooltip } from '@mantine/core'
import { IconArrowLeft, IconArrowRight } from '@tabler/icons-react'
import { useLocation, useNavigate } from 'react-router'
import classes from './Header.module.css'

/**
 * The sessionStorage key for the index of the last history entry. The History API does not reveal whether a
 * forward entry exists, so the Forward button compares this index with the current one.
 */
const MAX_INDEX_KEY = 'swarmdeck.furthest'

export function HistoryButtons() {
  const navigate = useNavigate()
  // Called only to rerender on every navigation, so that the history index is read again.
  useLocation()
  const position = historyPosition()
  const maxIndex = Number(sessionStorage.getItem(MAX_INDEX_KEY) ?? 0)
  // If the user typed the URL, the entry has no history index, so fall back to the length of the history.
  const canGoBack = position === null ? window.history.length > 1 : position > 0
  const canGoForward = position !== null && position < maxIndex
  return (
    <div className={classes.history}>
      <Tooltip label="Back">
        <ActionIcon aria-label="Back" data-repeatable disabled={!canGoBack} onClick={() => void navigate(-1)}>
          <IconArrowLeft size={16} stroke={1.8} aria-hidden />
        </ActionIcon>
      </Tooltip>
      <Tooltip label="Forward">
        <ActionIcon
          aria-label="Forward"
          data-repeatable
          disabled={!canGoForward}
          onClick={() => void navigate(1)}
        >
          <IconArrowRight size={16} stroke={1.8} aria-hidden />
        </ActionIcon>
      </Tooltip>
    </div>
  )
}

/**
 * Saves the highest history index. Opening a new page (a push) discards all forward entries, so the saved
 * index can decrease.
 */
export function rememberPosition(isPush: boolean): void {
  const position = historyPosition()
  if (position === null) return
  const maxIndex = Number(sessionStorage.getItem(MAX_INDEX_KEY) ?? 0)
  if (isPush || position > maxIndex) sessionStorage.setItem(MAX_INDEX_KEY, String(position))
}

/** The router's history index. Null if the router did not create the current history entry. */
function historyPosition(): number | null {
  const state: unknown = window.history.state
  if (typeof state !== 'object' || state === null || !('idx' in state)) return null
  return typeof state.idx === 'number' ? state.idx : null
}
