// Tracks which row the details pane shows. In a wide window, the pane is beside the table. In a narrow window,
// the user can open it below the table.
import { useDebouncedValue, useLocalStorage } from '@mantine/hooks'
import { useCallback, useState } from 'react'

export interface TablePaneInput {
  /** The visible rows, in display order. */
  readonly ids: readonly string[]
  readonly hasPane: boolean
  /** The table's width, or null until it is measured. */
  readonly width: number | null
  readonly control?: PaneControl | undefined
}

/** Lets the page decide which row the pane shows, for example from its URL. */
export interface PaneControl {
  readonly id: string | null
  readonly onChange: (id: string | null) => void
}

/** The minimum table width for showing the details pane at the side. */
const SIDE_PANE_MIN_WIDTH_PX = 1900
/**
 * Delays updates of the details pane, so that it does not render every row while an arrow key is held down.
 */
const DEBOUNCE_MS = 120

export function useTablePane({ ids, hasPane, width, control }: TablePaneInput) {
  const [isEnabled, setEnabled] = useLocalStorage({
    key: 'swarmdeck.pane',
    defaultValue: true,
    getInitialValueInEffect: false,
  })
  const [activeId, setActiveId] = useState<string | null>(null)
  const [localId, setLocalId] = useState<string | null>(null)
  const belowId = control === undefined ? localId : control.id
  const setBelow = control?.onChange ?? setLocalId
  const controlledId = control?.id ?? null
  const [debouncedId] = useDebouncedValue(activeId, DEBOUNCE_MS, { leading: true })
  const canBeBeside = hasPane && (width ?? 0) >= SIDE_PANE_MIN_WIDTH_PX && ids.length > 0
  const isBeside = canBeBeside && (isEnabled || controlledId !== null)
  const first = ids[0] ?? null
  const besideId = controlledId ?? (debouncedId !== null && ids.includes(debouncedId) ? debouncedId : first)
  const isOpened = belowId !== null
  const mark = useCallback(
    (id: string) => {
      setActiveId(id)
      if (isOpened) setBelow(id)
    },
    [isOpened, setBelow],
  )
  const close = useCallback(() => {
    if (isBeside) setEnabled(false)
    setBelow(null)
  }, [isBeside, setEnabled, setBelow])
  const toggle = () => {
    if (isBeside) close()
    else if (canBeBeside) setEnabled(true)
    else setBelow(belowId === null ? first : null)
  }
  return {
    canBeBeside,
    isBeside,
    /** The ID of the row that the pane shows, or null if the pane is closed. */
    id: isBeside ? besideId : belowId,
    mark,
    showBelow: setBelow,
    close,
    toggle,
  }
}
