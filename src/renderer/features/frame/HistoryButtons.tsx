// Back and forward buttons, because the desktop window has no browser toolbar.
import { ActionIcon, Tooltip } from '@mantine/core'
import { IconArrowLeft, IconArrowRight } from '@tabler/icons-react'
import { useLocation, useNavigate } from 'react-router'
import classes from './Header.module.css'

/** Stores the highest history index of this tab across reloads, to decide whether Forward is enabled. */
const MAX_INDEX_KEY = 'swarmdeck.furthest'

export function HistoryButtons() {
  const navigate = useNavigate()
  // Rerender on every navigation. The router stores the index in the history state.
  useLocation()
  const position = historyPosition()
  const maxIndex = Number(sessionStorage.getItem(MAX_INDEX_KEY) ?? 0)
  // A manually entered URL has no index, but there may still be earlier entries.
  const canGoBack = position === null ? window.history.length > 1 : position > 0
  const canGoForward = position !== null && position < maxIndex
  return (
    <div className={classes.history}>
      <Tooltip label="Back">
        <ActionIcon aria-label="Back" disabled={!canGoBack} onClick={() => void navigate(-1)}>
          <IconArrowLeft size={16} stroke={1.8} aria-hidden />
        </ActionIcon>
      </Tooltip>
      <Tooltip label="Forward">
        <ActionIcon aria-label="Forward" disabled={!canGoForward} onClick={() => void navigate(1)}>
          <IconArrowRight size={16} stroke={1.8} aria-hidden />
        </ActionIcon>
      </Tooltip>
    </div>
  )
}

/** Saves the highest history index. Opening a new page resets it, because that discards the forward entries. */
export function rememberPosition(isPush: boolean): void {
  const position = historyPosition()
  if (position === null) return
  const maxIndex = Number(sessionStorage.getItem(MAX_INDEX_KEY) ?? 0)
  if (isPush || position > maxIndex) sessionStorage.setItem(MAX_INDEX_KEY, String(position))
}

/** The router's history index. Null if the router did not open this page. */
function historyPosition(): number | null {
  const state: unknown = window.history.state
  if (typeof state !== 'object' || state === null || !('idx' in state)) return null
  return typeof state.idx === 'number' ? state.idx : null
}
