import { fireEvent, screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import type { ReactNode } from 'react'
import { Link, useLocation } from 'react-router'
import { beforeEach, describe, expect, it, vi } from 'vitest'
import { renderPage } from '#testing/renderer/renderPage.tsx'
import type { Column, Facet } from './column.ts'
import { DataTable } from './DataTable.tsx'

interface Fruit {
  readonly id: string
  readonly name: string
  readonly kind: string
  readonly grams: number
  readonly bad?: string
}
const fruit = (name: string, kind: string, grams: number, bad?: string): Fruit => ({
  id: `id-${name}`,
  name,
  kind,
  grams,
  ...(bad === undefined ? {} : { bad }),
})
const basket = [
  fruit('pear', 'pome', 180),
  fruit('apple', 'pome', 150),
  fruit('cherry', 'stone', 8, 'has a worm'),
]

const columns: readonly Column<Fruit>[] = [
  {
    id: 'name',
    label: 'Name',
    width: 200,
    hideable: false,
    sortBy: (row) => row.name,
    cell: (row) => row.name,
  },
  {
    id: 'grams',
    label: 'Grams',
    width: 80,
    align: 'right',
    sortBy: (row) => row.grams,
    cell: (row) => row.grams,
  },
]
const facets: readonly Facet<Fruit>[] = [
  { id: 'kind', label: 'Kind', kind: 'joined', of: (row) => row.kind, isSearched: true },
]
const bulk = (rows: readonly Fruit[]) => <button type="button">Eat {rows.length}</button>
const idOf = (row: Fruit) => row.id
const reason = ({ bad }: Fruit) => (bad === undefined ? null : ({ status: 'warn', text: bad } as const))
const nameOf = (row: Fruit) => row.name

function CurrentUrl() {
  const { pathname, search } = useLocation()
  return <output aria-label="address">{pathname + search}</output>
}
const About = ({ row }: { readonly row: Fruit }) => <aside>all about {row.name}</aside>
interface PageProps {
  readonly rows: readonly Fruit[]
  readonly pane?: (props: { readonly row: Fruit }) => ReactNode
  readonly paneBelow?: boolean
  readonly columns?: readonly Column<Fruit>[]
}
const Page = ({ rows, ...props }: PageProps) => (
  <>
    <DataTable
      label="Fruit"
      title="Fruit"
      rows={rows}
      columns={columns}
      facets={facets}
      rowId={idOf}
      rowName={nameOf}
      defaultSort={{ column: 'name', descending: false }}
      reason={reason}
      href={(row) => `/fruit/${row.name}`}
      bulk={bulk}
      empty={<p>No fruit</p>}
      {...props}
    />
    <Link to="/?kind=stone">stones</Link>
    <CurrentUrl />
  </>
)
const names = () =>
  screen
    .getAllByRole('row')
    .slice(1)
    .map((row) => within(row).getAllByRole('cell')[1]?.firstChild?.textContent)
const address = () => screen.getByLabelText('address').textContent

beforeEach(() => localStorage.clear())

describe('DataTable', () => {
  it('shows rows in the default order, with the reason for an unhealthy row', () => {
    renderPage(<Page rows={basket} />)
    expect(names()).toEqual(['apple', 'cherry', 'pear'])
    expect(screen.getByText('has a worm')).toBeVisible()
    expect(screen.getByRole('grid', { name: 'Fruit' })).toHaveAttribute('aria-rowcount', '4')
  })

  it('sorts on a header click, reverses on a second click, and stores the sort in the URL', async () => {
    renderPage(<Page rows={basket} />)
    await userEvent.click(screen.getByRole('button', { name: 'Grams' }))
    expect(names()).toEqual(['cherry', 'apple', 'pear'])
    await userEvent.click(screen.getByRole('button', { name: 'Grams' }))
    expect(names()).toEqual(['pear', 'apple', 'cherry'])
    expect(address()).toContain('sort=-grams')
  })

  it('filters by words in any order and by facet values, and stores the filter in the URL', async () => {
    renderPage(<Page rows={basket} />)
    await userEvent.type(screen.getByRole('textbox', { name: 'Filter' }), 'PL ap')
    expect(names()).toEqual(['apple'])
    expect(address()).toContain('q=PL+ap')
    await userEvent.clear(screen.getByRole('textbox', { name: 'Filter' }))
    await userEvent.type(screen.getByRole('textbox', { name: 'Filter' }), 'stone')
    expect(names()).toEqual(['cherry'])
  })

  it('offers to show all rows if nothing matches', async () => {
    renderPage(<Page rows={basket} />, '/?q=melon&kind=stone')
    await userEvent.click(screen.getByRole('button', { name: 'Show all 3' }))
    expect(names()).toEqual(['apple', 'cherry', 'pear'])
  })

  it('filters by a facet and keeps the counts of its other values', async () => {
    renderPage(<Page rows={basket} />)
    const kinds = screen.getByRole('group', { name: 'Kind' })
    await userEvent.click(within(kinds).getByRole('button', { name: 'stone 1' }))
    expect(names()).toEqual(['cherry'])
    expect(within(kinds).getByRole('button', { name: 'All 3' })).toHaveAttribute('aria-pressed', 'false')
    expect(within(kinds).getByRole('button', { name: 'pome 2' })).toBeVisible()
    expect(address()).toContain('kind=stone')
  })

  it('restores the filter, sort and selection from the URL', () => {
    renderPage(<Page rows={basket} />, '/?q=p&sort=-grams&sel=id-pear')
    expect(names()).toEqual(['pear', 'apple'])
    expect(screen.getByRole('region', { name: 'Selected rows' })).toHaveTextContent('1 selected')
    expect(screen.getByRole('button', { name: 'Eat 1' })).toBeVisible()
  })

  it('selects a range with Shift and clears it with Escape', async () => {
    renderPage(<Page rows={basket} />)
    await userEvent.click(screen.getByRole('checkbox', { name: 'Select apple' }))
    const user = userEvent.setup()
    await user.keyboard('{Shift>}')
    await user.click(screen.getByRole('checkbox', { name: 'Select pear' }))
    await user.keyboard('{/Shift}')
    expect(screen.getByRole('button', { name: 'Eat 3' })).toBeVisible()
    await user.keyboard('{Escape}')
    expect(screen.queryByRole('region', { name: 'Selected rows' })).toBeNull()
  })

  it('supports the keys /, Up, Down, Space and Enter', async () => {
    renderPage(<Page rows={basket} />)
    await userEvent.keyboard('/')
    expect(screen.getByRole('textbox', { name: 'Filter' })).toHaveFocus()
    await userEvent.keyboard('{ArrowDown}')
    expect(screen.getAllByRole('row')[1]).toHaveFocus()
    await userEvent.keyboard('{ArrowDown} ')
    expect(screen.getByRole('checkbox', { name: 'Select cherry' })).toBeChecked()
    await userEvent.keyboard('{End}{Enter}')
    expect(address()).toBe('/fruit/pear')
  })

  it('opens a row on a click outside the checkbox cell, and handles the / shortcut while a checkbox has focus', async () => {
    renderPage(<Page rows={basket} />)
    await userEvent.click(screen.getByRole('checkbox', { name: 'Select cherry' }))
    await userEvent.keyboard('/')
    expect(screen.getByRole('textbox', { name: 'Filter' })).toHaveFocus()
    const [checkboxCell, name] = within(screen.getByRole('row', { name: /pear/ })).getAllByRole('cell')
    if (checkboxCell === undefined || name === undefined) throw new Error('The row has no cells.')
    await userEvent.click(checkboxCell)
    expect(address()).toBe('/?sel=id-cherry')
    await userEvent.click(name)
    expect(address()).toBe('/fruit/pear')
  })

  it('opens the pane with Space, follows the arrow keys, selects with x and closes with Escape', async () => {
    renderPage(<Page rows={basket} pane={About} paneBelow />)
    await userEvent.keyboard('/{ArrowDown}{ArrowDown}')
    expect(screen.queryByRole('complementary')).toBeNull()
    await userEvent.keyboard(' ')
    expect(screen.getByRole('complementary')).toHaveTextContent('all about cherry')
    await userEvent.keyboard('{ArrowDown}x')
    expect(screen.getByRole('complementary')).toHaveTextContent('all about pear')
    expect(screen.getByRole('checkbox', { name: 'Select pear' })).toBeChecked()
    await userEvent.keyboard('{Escape}')
    expect(screen.queryByRole('complementary')).toBeNull()
    expect(screen.getByRole('checkbox', { name: 'Select pear' })).toBeChecked()
  })

  it('shows a side pane in a wide window and opens rows on double click', async () => {
    const width = vi.spyOn(HTMLElement.prototype, 'clientWidth', 'get').mockReturnValue(2300)
    renderPage(<Page rows={basket} pane={About} />)
    expect(screen.getByRole('complementary')).toHaveTextContent('all about apple')
    const pear = screen.getByRole('row', { name: /pear/ })
    await userEvent.click(within(pear).getByText('pear'))
    expect(await screen.findByText('all about pear')).toBeVisible()
    await userEvent.click(screen.getByRole('button', { name: 'Details beside the list' }))
    expect(screen.queryByRole('complementary')).toBeNull()
    await userEvent.click(screen.getByRole('button', { name: 'Details beside the list' }))
    await userEvent.dblClick(within(pear).getByText('pear'))
    expect(address()).toBe('/fruit/pear')
    width.mockRestore()
  })

  it('does not lose selections during rapid key presses', async () => {
    renderPage(<Page rows={basket} />)
    await userEvent.setup({ delay: null }).keyboard('/{ArrowDown} {ArrowDown} {ArrowDown} ')
    expect(screen.getByRole('button', { name: 'Eat 3' })).toBeVisible()
    expect(address()).toContain('sel=id-apple&sel=id-cherry&sel=id-pear')
  })

  it('applies the table state in the URL after the user follows a link', async () => {
    renderPage(<Page rows={basket} />, '/?q=pear')
    expect(names()).toEqual(['pear'])
    await userEvent.click(screen.getByRole('link', { name: 'stones' }))
    expect(names()).toEqual(['cherry'])
    expect(screen.getByRole('textbox', { name: 'Filter' })).toHaveValue('')
  })

  it('has one row in the tab order, so that Tab leaves the table', () => {
    renderPage(<Page rows={basket} />)
    expect(screen.getAllByRole('row').filter((row) => row.tabIndex === 0)).toHaveLength(1)
    expect(screen.getByRole('checkbox', { name: 'Select pear' }).tabIndex).toBe(-1)
    expect(screen.getByRole('checkbox', { name: 'Select apple' }).tabIndex).toBe(0)
  })

  it('keeps rows in place while the table is hovered, and sorts them again afterward', async () => {
    const user = userEvent.setup()
    const view = renderPage(<Page rows={basket} />, '/?sort=grams')
    expect(names()).toEqual(['cherry', 'apple', 'pear'])
    await user.hover(screen.getByRole('grid'))
    view.rerender(
      <Page
        rows={[
          fruit('pear', 'pome', 1),
          fruit('apple', 'pome', 2),
          fruit('cherry', 'stone', 3),
          fruit('fig', 'other', 0),
        ]}
      />,
    )
    expect(names()).toEqual(['cherry', 'apple', 'pear', 'fig'])
    await user.hover(screen.getByLabelText('address'))
    expect(names()).toEqual(['fig', 'pear', 'apple', 'cherry'])
  })

  it('copies highlighted rows as tab-separated text', () => {
    renderPage(<Page rows={basket} />)
    getSelection()?.selectAllChildren(screen.getByRole('grid'))
    const setData = vi.fn()
    fireEvent.copy(screen.getByRole('grid'), { clipboardData: { setData } })
    expect(setData).toHaveBeenCalledWith(
      'text/plain',
      'Name\tGrams\napple\t150\ncherryhas a worm\t8\npear\t180',
    )
    getSelection()?.removeAllRanges()
  })

  it('re-renders only changed rows', () => {
    const renderCell = vi.fn((row: Fruit) => row.name)
    const counted = [{ ...columns[0], id: 'name', label: 'Name', width: 200, cell: renderCell }]
    const view = renderPage(<Page rows={basket} columns={counted} />)
    renderCell.mockClear()
    view.rerender(
      <Page rows={[...basket.slice(0, 2), fruit('cherry', 'stone', 9, 'has a worm')]} columns={counted} />,
    )
    expect(renderCell.mock.calls.map(([row]) => row.name)).toEqual(['cherry'])
  })

  it('renders only a subset of a thousand rows', () => {
    const many = Array.from({ length: 1000 }, (_, index) => fruit(`apple ${index}`, 'pome', index))
    renderPage(<Page rows={many} />)
    expect(screen.getAllByRole('row').length).toBeLessThan(100)
    expect(screen.getByRole('grid')).toHaveAttribute('aria-rowcount', '1001')
    expect(names().slice(0, 3)).toEqual(['apple 0', 'apple 1', 'apple 2'])
  })

  it('renders only names while scrolling fast, and full rows once scrolling stops', async () => {
    const many = Array.from({ length: 1000 }, (_, index) => fruit(`apple ${index}`, 'pome', index))
    renderPage(<Page rows={many} />)
    const scroller = screen.getByRole('grid').parentElement!
    const clock = vi.spyOn(performance, 'now')
    for (const step of [1, 2, 3, 4]) {
      clock.mockReturnValue(step * 40)
      fireEvent.scroll(scroller, { target: { scrollTop: step * 100 * 28 } })
    }
    const row = () => document.querySelector('[data-row="id-apple 400"]')?.textContent
    expect(row()).toBe('apple 400')
    clock.mockRestore()
    await waitFor(() => expect(row()).toBe('apple 400400'))
  })

  it('hides a column and remembers the choice', async () => {
    const first = renderPage(<Page rows={basket} />)
    await userEvent.click(screen.getByRole('button', { name: 'Choose columns' }))
    await userEvent.click(await screen.findByRole('menuitemcheckbox', { name: 'Grams' }))
    expect(screen.queryByRole('columnheader', { name: 'Grams' })).toBeNull()
    first.unmount()
    renderPage(<Page rows={basket} />)
    expect(screen.queryByRole('columnheader', { name: 'Grams' })).toBeNull()
  })

  it('shows the empty state if there are no rows', () => {
    vi.useRealTimers()
    renderPage(<Page rows={[]} />)
    expect(screen.getByText('No fruit')).toBeVisible()
  })
})
