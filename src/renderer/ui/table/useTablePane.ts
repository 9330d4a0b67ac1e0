// Which row's details are shown, and where: beside the rows in a wide window, else below them once the user asks for it.
import { useDebouncedValue, useLocalStorage } from '@mantine/hooks'
import { useCallback, useState } from 'react'

export interface TablePaneInput {
  /** The rows that are shown, in their order. */
  readonly ids: readonly string[]
  /** False: this table has no details. */
  readonly hasPane: boolean
  /** Of the table; null until it is known. */
  readonly width: number | null
  readonly control?: PaneControl | undefined
}

/** Lets the page decide which row the pane shows, for example from its URL. */
export interface PaneControl {
  readonly id: string | null
  readonly onChange: (id: string | null) => void
}

/** From here on half of the window would stay empty. */
const wideFrom = 1900
/** Held arrow keys pass many rows: the one they stop at is shown. */
const restMs = 120

export function useTablePane({ ids, hasPane, width, control }: TablePaneInput) {
  const [isWanted, want] = useLocalStorage({
    key: 'swarmdeck.pane',
    defaultValue: true,
    getInitialValueInEffect: false,
  })
  const [markedId, setMarked] = useState<string | null>(null)
  const [localId, setLocalId] = useState<string | null>(null)
  const belowId = control === undefined ? localId : control.id
  const setBelow = control?.onChange ?? setLocalId
  const controlledId = control?.id ?? null
  const [restingId] = useDebouncedValue(markedId, restMs, { leading: true })
  const canBeBeside = hasPane && (width ?? 0) >= wideFrom && ids.length > 0
  const isBeside = canBeBeside && (isWanted || controlledId !== null)
  const first = ids[0] ?? null
  const besideId = controlledId ?? (restingId !== null && ids.includes(restingId) ? restingId : first)
  /** The keyboard or a click is on this row now. */
  const isOpened = belowId !== null
  const mark = useCallback(
    (id: string) => {
      setMarked(id)
      if (isOpened) setBelow(id)
    },
    [isOpened, setBelow],
  )
  const close = useCallback(() => {
    if (isBeside) want(false)
    setBelow(null)
  }, [isBeside, want, setBelow])
  const toggle = () => {
    if (isBeside) close()
    else if (canBeBeside) want(true)
    else setBelow(belowId === null ? first : null)
  }
  return {
    canBeBeside,
    isBeside,
    /** null: none is shown. */
    id: isBeside ? besideId : belowId,
    mark,
    showBelow: setBelow,
    close,
    toggle,
  }
}
