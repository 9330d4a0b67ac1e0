// The toolbar above a table: title, filter, facets, column picker and create button.
import { Kbd, TextInput } from '@mantine/core'
import { IconSearch } from '@tabler/icons-react'
import { useContext, useEffect, useRef, useState, type ReactNode, type RefObject } from 'react'
import { FilterGroup, FacetMenu, MoreFacets, type FacetChoice, type FacetOption } from './FilterGroup.tsx'
import type { Facet } from './column.ts'
import { TableTitleSuffixContext } from './TableTitleSuffixContext.ts'
import classes from './DataTable.module.css'

export interface TableToolbarProps<Row> {
  readonly title: ReactNode
  readonly tabs?: ReactNode
  /** Defaults to `Filter`. */
  readonly placeholder?: string
  readonly filter: string
  readonly onFilter: (filter: string) => void
  /** Called when ArrowDown is pressed in the filter. */
  readonly onEnterTable: () => void
  /** The number of rows before filtering. */
  readonly rowCount: number
  readonly facets: readonly Facet<Row>[]
  readonly optionsOf: (facet: Facet<Row>) => readonly FacetOption[]
  readonly totalOf: (facet: Facet<Row>) => number
  readonly selected: Readonly<Record<string, readonly string[]>>
  readonly onFacet: (id: string, values: readonly string[]) => void
  /** If true, filters that are not in use move to the "Filters" menu. */
  readonly narrow: boolean
  readonly end: ReactNode
}

/** How many buttons of a filter group stay visible when the toolbar is narrow. */
const MAX_NARROW_OPTIONS = 2
/** A shorter list can be read at a glance. */
const MIN_ROWS_FOR_MENUS = 10

/**
 * Pressing `/` anywhere on the page focuses the filter field. Esc clears the field. If the field is already
 * empty, Esc moves the focus out of it.
 */
export function TableToolbar<Row>(props: TableToolbarProps<Row>) {
  const input = useRef<HTMLInputElement>(null)
  useFilterShortcut(input)
  const facets = useVisibleFacets(props)
  const choiceOf = (facet: Facet<Row>): FacetChoice => ({
    label: facet.label,
    options: () => props.optionsOf(facet),
    selected: props.selected[facet.id] ?? [],
    onChange: (values: readonly string[]) => props.onFacet(facet.id, values),
  })
  // Selected filter values stay visible even in a narrow toolbar.
  const fits = (facet: Facet<Row>, option: FacetOption, index: number): boolean =>
    !props.narrow || index < MAX_NARROW_OPTIONS || (props.selected[facet.id] ?? []).includes(option.value)
  const getOverflow = (facet: Facet<Row>): readonly FacetChoice[] => {
    const choice = choiceOf(facet)
    if (facet.kind === 'menu') return choice.selected.length === 0 ? [choice] : []
    if (props.rowCount < MIN_ROWS_FOR_MENUS) return []
    const options = props.optionsOf(facet).filter((option, index) => !fits(facet, option, index))
    return options.length === 0 ? [] : [{ ...choice, options: () => options }]
  }
  const scope = useContext(TableTitleSuffixContext)
  return (
    <div className={classes.toolbar} role="toolbar" aria-label="Table">
      <h1 className={classes.title}>
        {props.title}
        {scope !== null && <small> {scope}</small>}
      </h1>
      <TextInput
        ref={input}
        className={classes.filter}
        {...(props.placeholder === undefined ? {} : { maw: 200 })}
        aria-label="Filter"
        placeholder={props.placeholder ?? 'Filter'}
        value={props.filter}
        leftSection={<IconSearch size={15} stroke={1.6} aria-hidden />}
        rightSection={
          <span className={classes.slash} aria-hidden="true">
            {props.filter === '' ? '/' : <Kbd>Esc</Kbd>}
          </span>
        }
        rightSectionPointerEvents="none"
        rightSectionWidth={props.filter === '' ? 24 : 44}
        onChange={(event) => props.onFilter(event.currentTarget.value)}
        onKeyDown={(event) => {
          if (event.key === 'Escape') {
            event.preventDefault()
            if (props.filter === '') event.currentTarget.blur()
            else props.onFilter('')
          } else if (event.key === 'ArrowDown') {
            event.preventDefault()
            props.onEnterTable()
          }
        }}
      />
      {facets.map((facet) => {
        const choice = choiceOf(facet)
        if (facet.kind === 'joined') {
          const options = props.optionsOf(facet).filter((option, index) => fits(facet, option, index))
          return <FilterGroup key={facet.id} {...choice} options={options} total={props.totalOf(facet)} />
        }
        return props.narrow && choice.selected.length === 0 ? null : <FacetMenu key={facet.id} {...choice} />
      })}
      <MoreFacets facets={props.narrow ? facets.flatMap(getOverflow) : []} />
      <div className={classes.toolbarEnd}>{props.end}</div>
      {props.tabs}
    </div>
  )
}

/** A short list has no filter menus, and an empty list has no filter buttons either, unless the filter is in use. */
function useVisibleFacets<Row>({ facets, selected, rowCount }: TableToolbarProps<Row>) {
  // A cleared filter stays, so that it does not vanish while it has the focus.
  const [usedIds, setUsedIds] = useState<readonly string[]>([])
  const newIds = Object.keys(selected).filter((id) => !usedIds.includes(id))
  if (newIds.length > 0) setUsedIds([...usedIds, ...newIds])
  return facets.filter(
    ({ id, kind }) => usedIds.includes(id) || rowCount >= (kind === 'menu' ? MIN_ROWS_FOR_MENUS : 1),
  )
}

export function useFilterShortcut(input: RefObject<HTMLInputElement | null>): void {
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      if (event.key !== '/' || event.ctrlKey || event.metaKey || event.altKey || event.defaultPrevented)
        return
      const target = event.target
      if (
        target instanceof HTMLElement &&
        target.closest('input:not([type="checkbox"]), textarea, [contenteditable], [role="dialog"]')
      )
        return
      event.preventDefault()
      input.current?.focus()
      input.current?.select()
    }
    document.addEventListener('keydown', onKey)
    return () => document.removeEventListener('keydown', onKey)
  }, [input])
}
