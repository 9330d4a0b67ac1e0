import { screen } from '@testing-library/react'
import { expect, it } from 'vitest'
import { renderPage } from '#testing/renderer/renderPage.tsx'
import { SimpleTable, type SimpleTableProps } from './SimpleTable.tsx'

const Services = (props: Partial<SimpleTableProps<string>>) => (
  <SimpleTable
    rows={['web', 'db']}
    rowId={String}
    columns={[{ render: String }]}
    empty="No services"
    {...props}
  />
)
const getTexts = (role: string) => screen.queryAllByRole(role).map((element) => element.textContent)

it('exposes headers, cells and the scroll region to assistive technology', () => {
  renderPage(
    <Services
      scrollLabel="Services"
      rowProps={(name) => ({ 'aria-current': name === 'db' })}
      columns={[
        { label: 'Name', isRowHeader: true, render: String },
        false,
        { label: 'Position', hideLabel: true, render: (_, index) => index },
        { render: () => 'Remove' },
      ]}
    />,
  )
  expect(getTexts('columnheader')).toEqual(['Name', 'Position'])
  expect(getTexts('rowheader')).toEqual(['web', 'db'])
  expect(screen.getByRole('row', { current: true }).textContent).toBe('db1Remove')
  expect(screen.getByRole('region', { name: 'Services' }).tabIndex).toBe(0)
})

it('omits the header row if no column has a label, and omits the table if there are no rows', () => {
  const page = renderPage(<Services />)
  expect(getTexts('row')).toEqual(['web', 'db'])
  page.rerender(<Services rows={[]} />)
  expect(screen.queryByRole('table')).toBeNull()
  expect(getTexts('paragraph')).toEqual(['No services'])
})
