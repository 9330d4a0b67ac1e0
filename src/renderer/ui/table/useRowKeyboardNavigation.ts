// Keyboard navigation for tables. Arrow keys change the active row, and Enter opens that row.
// X or Space selects the row. If the table can show a details pane below it, Space opens that pane instead.
import { useCallback, useLayoutEffect, useRef, useState, type KeyboardEvent, type RefObject } from 'react'

export interface RowKeysInput {
  readonly ids: readonly string[]
  readonly body: RefObject<HTMLTableSectionElement | null>
  readonly scrollTo: (index: number) => void
  /** The number of rows that PageUp and PageDown move. */
  readonly pageSize: number
  readonly selectable: boolean
  readonly onToggle: (id: string, extend: boolean) => void
  readonly onSelectAll: () => void
  readonly onOpen: (id: string) => void
  /** Opens the details pane when Space is pressed. If null, Space selects the row. */
  readonly onPane: ((id: string) => void) | null
  /** Receives letter keys that the table does not handle itself. */
  readonly onLetter: (key: string, id: string) => void
  /**
   * Called on Escape. Does the first of these that applies: closes the pane below the table, clears the
   * selection, or clears the filter.
   */
  readonly onEscape: () => void
}

export interface RowKeys {
  /** The ID of the active row, which is the only row that Tab can focus. */
  readonly activeId: string | null
  readonly setActive: (id: string) => void
  /** Focuses the active row. Called, for example, when the user presses ArrowDown in the filter field. */
  readonly enter: () => void
  readonly onKeyDown: (event: KeyboardEvent) => void
}

/** Implements a roving tabindex: Tab reaches only the active row, and the arrow keys move between rows. */
export function useRowKeyboardNavigation(input: RowKeysInput): RowKeys {
  const { ids, body, scrollTo } = input
  const [requestedId, setActive] = useState<string | null>(null)
  const activeId = requestedId !== null && ids.includes(requestedId) ? requestedId : (ids[0] ?? null)
  const focusPending = useRef(false)

  // A row is not in the DOM until it scrolls into view, so keep trying to focus it after each render.
  useLayoutEffect(() => {
    if (!focusPending.current || activeId === null) return
    const row = findRow(body.current, activeId)
    if (row === null) return
    focusPending.current = false
    row.focus({ preventScroll: true })
  })

  const moveTo = useCallback(
    (index: number) => {
      const id = ids[Math.max(0, Math.min(ids.length - 1, index))]
      if (id === undefined) return
      focusPending.current = true
      setActive(id)
      scrollTo(ids.indexOf(id))
    },
    [ids, scrollTo],
  )
  const enter = useCallback(
    () => moveTo(activeId === null ? 0 : ids.indexOf(activeId)),
    [activeId, ids, moveTo],
  )

  const onKeyDown = (event: KeyboardEvent) => {
    if (activeId === null || event.defaultPrevented || isEditing(event.target)) return
    const index = ids.indexOf(activeId)
    const isOnRow = event.target instanceof HTMLTableRowElement
    const handleKey = (run: () => void) => {
      event.preventDefault()
      run()
    }
    const toggleSelection = () =>
      isOnRow && input.selectable ? handleKey(() => input.onToggle(activeId, event.shiftKey)) : undefined
    const step = (to: number) =>
      handleKey(() => {
        moveTo(to)
        const id = ids[Math.max(0, Math.min(ids.length - 1, to))]
        if (event.shiftKey && input.selectable && id !== undefined) input.onToggle(id, true)
      })
    switch (event.key) {
      case 'ArrowDown':
        return step(index + 1)
      case 'ArrowUp':
        return step(index - 1)
      case 'PageDown':
        return handleKey(() => moveTo(index + input.pageSize))
      case 'PageUp':
        return handleKey(() => moveTo(index - input.pageSize))
      case 'Home':
        return handleKey(() => moveTo(0))
      case 'End':
        return handleKey(() => moveTo(ids.length - 1))
      case 'Escape':
        return handleKey(input.onEscape)
      case ' ': {
        const { onPane } = input
        return onPane === null ? toggleSelection() : isOnRow ? handleKey(() => onPane(activeId)) : undefined
      }
      case 'x':
        return toggleSelection()
      case 'Enter':
        return isOnRow ? handleKey(() => input.onOpen(activeId)) : undefined
      case 'a':
        return (event.ctrlKey || event.metaKey) && input.selectable ? handleKey(input.onSelectAll) : undefined
      default:
        if (/^[a-z]$/.test(event.key) && !event.ctrlKey && !event.metaKey && !event.altKey)
          input.onLetter(event.key, activeId)
        return undefined
    }
  }
  return { activeId, setActive, enter, onKeyDown }
}

const findRow = (body: HTMLElement | null, id: string): HTMLElement | null =>
  body?.querySelector<HTMLElement>(`tr[data-row="${CSS.escape(id)}"]`) ?? null

const isEditing = (target: EventTarget): boolean =>
  target instanceof HTMLTextAreaElement || (target instanceof HTMLInputElement && target.type !== 'checkbox')
