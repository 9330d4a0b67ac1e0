// Shows network test results as a grid. Rows are source nodes, and columns are target nodes.
// The grid is a single tab stop. Arrow keys move between cells, and Enter opens the focused cell.
// With more than 12 nodes, the cells are compact and the headers are sticky.
import { memo, useState, type KeyboardEvent, type MouseEvent } from 'react'
import classes from './ConnectivityGrid.module.css'
import typography from '#ui/typography.module.css'

/** `waiting` means that the connection has not been tested yet. */
export type CellState = 'open' | 'blocked' | 'busy' | 'waiting' | 'unknown'

export interface PairCell {
  readonly from: string
  readonly to: string
  readonly state: CellState
  /** The state of each tested port, in the same order as the legend. Each port is drawn as a small square. */
  readonly squares: readonly CellState[]
  /** The cell's caption, such as the latency `0.4 ms`. */
  readonly text: string
  /** Accessible description of the cell. */
  readonly label: string
}

export interface ConnectivityGridProps {
  readonly label: string
  readonly ids: readonly string[]
  readonly names: ReadonlyMap<string, string>
  /** Extra text for each node's column header, such as the last part of its IP address. */
  readonly notes?: ReadonlyMap<string, string>
  /** The key is the source node ID and the target node ID, joined with `>`. */
  readonly cells: ReadonlyMap<string, PairCell>
  readonly selected: string | null
  readonly onSelect: (pair: string) => void
}

const MAX_FULL_SIZE_NODES = 12

export function ConnectivityGrid({
  label,
  ids,
  names,
  notes,
  cells,
  selected,
  onSelect,
}: ConnectivityGridProps) {
  const isCompact = ids.length > MAX_FULL_SIZE_NODES
  const [focusedPair, setFocusedPair] = useState<string | null>(null)
  const first = ids[1] === undefined ? null : `${ids[0]}>${ids[1]}`
  const tabStop = focusedPair ?? selected ?? first
  const blockedCells = [...cells.values()].filter((each) => each.state === 'blocked')
  const maxNameLength = Math.max(...ids.map((id) => (names.get(id) ?? id).length), 8)
  const blockedSources = new Set(blockedCells.map((each) => each.from))
  const blockedTargets = new Set(blockedCells.map((each) => each.to))
  const choose = (event: MouseEvent | KeyboardEvent) => {
    const pair = pairOf(event.target)
    if (pair === null) return
    setFocusedPair(pair)
    onSelect(pair)
  }
  const onKeyDown = (event: KeyboardEvent) => {
    const pair = pairOf(event.target)
    if (pair === null) return
    if (event.key === 'Enter' || event.key === ' ') {
      event.preventDefault()
      choose(event)
      return
    }
    const step = arrowKeyOffsets[event.key]
    if (step === undefined) return
    event.preventDefault()
    const next = findNeighbor(ids, pair, step)
    if (next === null) return
    setFocusedPair(next)
    event.currentTarget.querySelector<HTMLElement>(`[data-pair="${CSS.escape(next)}"]`)?.focus()
  }
  return (
    <div className={classes.scroller} data-small={isCompact || undefined}>
      <table
        role="grid"
        aria-label={label}
        className={classes.grid}
        data-small={isCompact || undefined}
        onClick={choose}
        onKeyDown={onKeyDown}
      >
        <thead>
          <tr>
            <th
              scope="col"
              className={classes.corner}
              style={{ width: `calc(${Math.min(maxNameLength, 18)}ch + 24px)` }}
            >
              <span>from</span> <span>to</span>
            </th>
            {ids.map((id) => (
              <th key={id} scope="col" data-bad={blockedTargets.has(id) || undefined} title={names.get(id)}>
                <span>{names.get(id) ?? id}</span>
                {!isCompact && notes?.get(id) !== undefined && (
                  <span className={classes.note}> {notes.get(id)}</span>
                )}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {ids.map((from) => (
            <Row
              key={from}
              from={from}
              name={names.get(from) ?? from}
              isBad={blockedSources.has(from)}
              ids={ids}
              cells={ids.map((to) => cells.get(`${from}>${to}`) ?? null)}
              selected={pairInRow(selected, from)}
              tabStop={pairInRow(tabStop, from)}
              isSmall={isCompact}
            />
          ))}
        </tbody>
      </table>
    </div>
  )
}

const pairInRow = (pair: string | null, from: string): string | null =>
  pair !== null && pair.startsWith(`${from}>`) ? pair : null

const pairOf = (target: EventTarget): string | null =>
  target instanceof Element ? (target.closest('[data-pair]')?.getAttribute('data-pair') ?? null) : null

interface RowProps {
  readonly from: string
  readonly name: string
  readonly isBad: boolean
  readonly ids: readonly string[]
  readonly cells: readonly (PairCell | null)[]
  readonly selected: string | null
  readonly tabStop: string | null
  readonly isSmall: boolean
}

/** A row rerenders only if this key changes. Rendering is expensive, because a row can have 100 cells. */
const renderKeyOf = (cells: RowProps['cells']): string =>
  cells.map((each) => (each === null ? '' : `${each.state}${each.squares.join()}${each.text}`)).join('|')

const Row = memo(
  function Row({ name, isBad, ids, cells, selected, tabStop, isSmall: isCompact }: RowProps) {
    return (
      <tr>
        <th scope="row" data-bad={isBad || undefined} title={name}>
          {name}
        </th>
        {cells.map((cell, index) => {
          if (cell === null)
            return (
              <td key={ids[index]} role="gridcell" className={typography.faint}>
                {isCompact ? '' : '–'}
              </td>
            )
          const pair = `${cell.from}>${cell.to}`
          return (
            <td
              key={ids[index]}
              role="gridcell"
              className={classes.cell}
              data-pair={pair}
              data-state={cell.state}
              aria-label={cell.label}
              aria-selected={pair === selected}
              tabIndex={pair === tabStop ? 0 : -1}
              {...(isCompact ? { title: cell.label } : {})}
            >
              {isCompact ? (
                <Square state={cell.state} />
              ) : (
                <>
                  <span className={classes.squares}>
                    {cell.squares.map((state, index) => (
                      <Square key={index} state={state} />
                    ))}
                  </span>
                  <span className={classes.text}>{cell.text}</span>
                </>
              )}
            </td>
          )
        })}
      </tr>
    )
  },
  (a, b) =>
    a.name === b.name &&
    a.isBad === b.isBad &&
    a.isSmall === b.isSmall &&
    a.selected === b.selected &&
    a.tabStop === b.tabStop &&
    a.ids.join() === b.ids.join() &&
    renderKeyOf(a.cells) === renderKeyOf(b.cells),
)

/** Shows a port's state: a filled square if it is open, and a distinct shape for each other state. */
export function Square({ state }: { readonly state: CellState }) {
  return <span className={classes.square} data-state={state} aria-hidden="true" />
}

/** How each arrow key moves the focus, as `[rows, columns]`. */
const arrowKeyOffsets: Readonly<Record<string, readonly [number, number]>> = {
  ArrowLeft: [0, -1],
  ArrowRight: [0, 1],
  ArrowUp: [-1, 0],
  ArrowDown: [1, 0],
}

/**
 * Finds the next cell in a direction, or returns null at the edge of the grid. Cells on the diagonal are
 * skipped, because a node is not tested against itself.
 */
function findNeighbor(
  ids: readonly string[],
  pair: string,
  [down, right]: readonly [number, number],
): string | null {
  const index = ids.findIndex((id) => pair.startsWith(`${id}>`))
  const from = ids[index]
  if (from === undefined) return null
  let row = index
  let column = ids.indexOf(pair.slice(from.length + 1))
  do {
    row += down
    column += right
  } while (row === column)
  const [a, b] = [ids[row], ids[column]]
  return a === undefined || b === undefined ? null : `${a}>${b}`
}
