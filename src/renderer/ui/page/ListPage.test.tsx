import { screen } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it, vi } from 'vitest'
import { renderPage } from '#testing/renderer/renderPage.tsx'
import { ListPage, type ListPageProps } from './ListPage.tsx'

interface Row {
  readonly name: string
}
const getName = ({ name }: Row) => name
const columns = [{ id: 'name', label: 'Name', width: 100, sortBy: getName, cell: getName }]
const Networks = (props: Partial<ListPageProps<Row>>) => (
  <ListPage
    title="Networks"
    rows={[]}
    columns={columns}
    rowId={getName}
    rowName={getName}
    empty="No networks"
    {...props}
  />
)

it('shows the loading, error and empty states', async () => {
  const retry = vi.fn()
  const page = renderPage(<Networks loading="Loading" />)
  expect(screen.queryByRole('status', { name: 'Loading' })).not.toBeNull()
  expect(screen.queryByText('No networks')).toBeNull()

  page.rerender(<Networks loading="Loading" error={new Error('Timed out')} onRetry={retry} />)
  expect(screen.queryByRole('status', { name: 'Loading' })).toBeNull()
  expect(screen.getByRole('alert').textContent).toContain('Timed out')
  expect(screen.queryByText('No networks')).toBeNull()
  await userEvent.click(screen.getByRole('button', { name: 'Retry' }))
  expect(retry).toHaveBeenCalledOnce()

  page.rerender(<Networks />)
  expect(screen.queryByRole('alert')).toBeNull()
  expect(screen.queryByText('No networks')).not.toBeNull()
})

it('reads the search from the URL, offers to clear it, and sorts by name', async () => {
  renderPage(<Networks rows={[{ name: 'web' }, { name: 'db' }]} />, '/?q=cache')
  await userEvent.click(screen.getByRole('button', { name: 'Show all 2' }))
  expect(screen.getByRole('grid', { name: 'Networks' }).textContent).toMatch(/db.*web/)
})

const facets = [{ id: 'driver', label: 'Driver', kind: 'menu', of: getName }] as const
const createRows = (length: number) => Array.from({ length }, (_, index) => ({ name: `net${index}` }))
const MENU = { name: /^(Driver|Filters)/ }

it('hides the filter menus of a short list, but not of a list that a search shortened', () => {
  const page = renderPage(<Networks facets={facets} rows={createRows(9)} />, '/?q=net1')
  expect(screen.queryByRole('button', MENU)).toBeNull()
  page.rerender(<Networks facets={facets} rows={createRows(10)} />)
  expect(screen.queryByRole('button', MENU)).not.toBeNull()
})

it('shows a filter from the URL on a short list, also after it is cleared', async () => {
  renderPage(<Networks facets={facets} rows={createRows(2)} />, '/?driver=net1')
  await userEvent.click(screen.getByRole('button', MENU))
  await userEvent.click(await screen.findByText('Show all'))
  expect(screen.getByRole('grid').textContent).toContain('net0')
  expect(screen.queryByRole('button', MENU)).not.toBeNull()
})
