// Table filters: a button group with counts for the status, and dropdown menus for other properties.
import { Button, Menu } from '@mantine/core'
import { IconChevronDown } from '@tabler/icons-react'
import { Fragment, type ReactNode } from 'react'
import { formatCount } from '../format.ts'
import classes from './FilterGroup.module.css'

export interface FacetOption {
  readonly value: string
  /** Plain text or a `StatusLabel`. */
  readonly label: ReactNode
  readonly count: number
}
export interface FacetGroupProps {
  readonly label: string
  readonly options: readonly FacetOption[]
  /** The selected values. If the list is empty, all rows are shown. */
  readonly selected: readonly string[]
  readonly onChange: (selected: readonly string[]) => void
  /** The count on the All button: the number of rows that are shown if this filter is cleared. */
  readonly total: number
}

const toggleValue = (selected: readonly string[], value: string): readonly string[] =>
  selected.includes(value) ? selected.filter((each) => each !== value) : [...selected, value]

/** Renders a button labeled "All", followed by one button per value. Several values can be selected. */
export function FilterGroup({ label, options, selected, onChange, total }: FacetGroupProps) {
  return (
    <div className={classes.group} role="group" aria-label={label}>
      <button
        type="button"
        className={classes.facet}
        aria-pressed={selected.length === 0}
        onClick={() => onChange([])}
      >
        All <span className={classes.count}>{formatCount(total)}</span>
      </button>
      {options.map((option) => (
        <button
          key={option.value}
          type="button"
          className={classes.facet}
          aria-pressed={selected.includes(option.value)}
          onClick={() => onChange(toggleValue(selected, option.value))}
        >
          {option.label} <span className={classes.count}>{formatCount(option.count)}</span>
        </button>
      ))}
    </div>
  )
}

/** A checkbox menu for one property. Its border is dashed until a value is selected. */
export function FacetMenu(facet: FacetChoice) {
  const { label, options, selected } = facet
  const [firstSelected] = selected
  const value =
    selected.length === 1
      ? (options().find((option) => option.value === firstSelected)?.label ?? firstSelected)
      : selected.length
  return (
    <Facets label={label} value={selected.length === 0 ? null : value}>
      <FacetItems {...facet} />
    </Facets>
  )
}

/** An overflow menu for filters that do not fit in the toolbar. */
export function MoreFacets({ facets }: { readonly facets: readonly FacetChoice[] }) {
  if (facets.length === 0) return null
  return (
    <Facets label="Filters" value={null}>
      {facets.map((facet) => (
        <Fragment key={facet.label}>
          <Menu.Label>{facet.label}</Menu.Label>
          <FacetItems {...facet} />
        </Fragment>
      ))}
    </Facets>
  )
}

export interface FacetChoice extends Omit<FacetGroupProps, 'total' | 'options'> {
  /** Returns the filter's options. They are computed on demand, because there may be thousands. */
  readonly options: () => readonly FacetOption[]
}

interface FacetsProps {
  readonly label: string
  readonly value: ReactNode
  readonly children: ReactNode
}

function Facets({ label, value, children }: FacetsProps) {
  return (
    <Menu position="bottom-start">
      <Menu.Target>
        <Button
          variant="default"
          className={classes.menu}
          data-set={value !== null || undefined}
          rightSection={<IconChevronDown size={14} stroke={1.6} aria-hidden />}
        >
          {label}
          {value !== null && <span className={classes.value}>: {value}</span>}
        </Button>
      </Menu.Target>
      <Menu.Dropdown mah={360} style={{ overflowY: 'auto' }}>
        {children}
      </Menu.Dropdown>
    </Menu>
  )
}

function FacetItems({ options: read, selected, onChange }: FacetChoice) {
  const options = read()
  return (
    <>
      {options.length === 0 && <Menu.Label>No options</Menu.Label>}
      {options.map((option) => (
        <Menu.CheckboxItem
          key={option.value}
          checked={selected.includes(option.value)}
          rightSection={
            <span className={`${classes.count} ${classes.item}`}>{formatCount(option.count)}</span>
          }
          onChange={() => onChange(toggleValue(selected, option.value))}
        >
          {option.label}
        </Menu.CheckboxItem>
      ))}
      {selected.length > 0 && (
        <>
          <Menu.Divider />
          <Menu.Item onClick={() => onChange([])}>Show all</Menu.Item>
        </>
      )}
    </>
  )
}
