// Lists the log's tasks or services with their color, line count and visibility.
import { Checkbox, Switch } from '@mantine/core'
import { formatCount } from '#ui/format.ts'
import { hexagonPath } from '#ui/chart/hexagon.ts'
import type { LegendItem } from './legendItems.ts'
import type { LogColumn } from './parseStructuredLine.ts'
import classes from './LogLegend.module.css'

export interface LogLegendProps {
  readonly title: 'Tasks' | 'Services'
  readonly items: readonly LegendItem[]
  /** The IDs of hidden items. */
  readonly hidden: ReadonlySet<string>
  readonly onHidden: (hidden: ReadonlySet<string>) => void
  /** Notes shown below the legend. They explain how the lines are ordered and whether any are missing. */
  readonly notes: readonly string[]
  readonly columns: ColumnChoice
}

export interface ColumnChoice {
  readonly all: readonly LogColumn[]
  readonly isOn: boolean
  readonly chosen: readonly string[]
  readonly onChange: (choice: { readonly isOn: boolean; readonly chosen: readonly string[] }) => void
}

export function LogLegend({ title, items, hidden, onHidden, notes, columns }: LogLegendProps) {
  const toggle = (id: string) => {
    const next = new Set(hidden)
    if (!next.delete(id)) next.add(id)
    onHidden(next)
  }
  const showOnly = (id: string) => {
    const others = items.map((item) => item.id).filter((each) => each !== id)
    const isAlone = !hidden.has(id) && others.every((each) => hidden.has(each))
    onHidden(new Set(isAlone ? [] : others))
  }
  const runningItems = items.filter((item) => !item.ended)
  const stoppedItems = items.filter((item) => item.ended)
  return (
    <aside className={classes.aside} aria-label={`${title} in this log`}>
      <h2 className={classes.head}>
        {title} ({items.filter((item) => !hidden.has(item.id)).length} of {items.length} shown)
      </h2>
      <Rows items={runningItems} hidden={hidden} onToggle={toggle} onOnly={showOnly} />
      {stoppedItems.length > 0 && <h2 className={classes.head}>Stopped ({stoppedItems.length})</h2>}
      <Rows items={stoppedItems} hidden={hidden} onToggle={toggle} onOnly={showOnly} />
      {columns.all.length > 0 && <Columns {...columns} />}
      <div className={classes.notes}>
        {notes.map((note) => (
          <p key={note}>{note}</p>
        ))}
      </div>
    </aside>
  )
}

/** Selects the fields to show as columns. */
function Columns({ all, isOn, chosen, onChange }: ColumnChoice) {
  const toggle = (name: string) =>
    onChange({
      isOn,
      chosen: chosen.includes(name) ? chosen.filter((each) => each !== name) : [...chosen, name],
    })
  return (
    <>
      <Switch
        className={classes.columns}
        classNames={{ label: classes.columnsLabel ?? '' }}
        size="xs"
        labelPosition="left"
        label="Show fields as columns"
        checked={isOn}
        onChange={() => onChange({ isOn: !isOn, chosen })}
      />
      {isOn && (
        <ul className={classes.list}>
          {all.map(({ name, note }) => (
            <li key={name} className={classes.row}>
              <Checkbox
                classNames={{ root: classes.box ?? '', labelWrapper: classes.boxLabel ?? '' }}
                checked={chosen.includes(name)}
                onChange={() => toggle(name)}
                label={
                  <span className={classes.label} title={`${name}: ${note}`}>
                    <span className={classes.name}>{name}</span>
                  </span>
                }
              />
              <span className={classes.values}>{note}</span>
            </li>
          ))}
        </ul>
      )}
    </>
  )
}

interface RowsProps {
  readonly items: readonly LegendItem[]
  readonly hidden: ReadonlySet<string>
  readonly onToggle: (id: string) => void
  /** Toggles between showing only this item and showing all items. */
  readonly onOnly: (id: string) => void
}

function Rows({ items, hidden, onToggle, onOnly }: RowsProps) {
  return (
    <ul className={classes.list}>
      {items.map((item) => (
        <li key={item.id} className={classes.row} data-ended={item.ended || undefined}>
          <Checkbox
            classNames={{ root: classes.box ?? '', labelWrapper: classes.boxLabel ?? '' }}
            checked={!hidden.has(item.id)}
            onChange={() => onToggle(item.id)}
            label={
              <span className={classes.label} title={`${item.name} ${item.note}`.trim()}>
                <svg width="12" height="12" viewBox="0 0 12 12" aria-hidden="true">
                  <path d={hexagonPath(6, 6, 5)} fill={item.color} />
                </svg>
                <span className={classes.name}>{item.name}</span>
                <span className={classes.note}>{item.note}</span>
              </span>
            }
          />
          <span className={classes.count}>{formatCount(item.lines)}</span>
          <button
            type="button"
            className={classes.only}
            aria-label={`Only ${item.name}`}
            onClick={() => onOnly(item.id)}
          >
            Only
          </button>
        </li>
      ))}
    </ul>
  )
}
