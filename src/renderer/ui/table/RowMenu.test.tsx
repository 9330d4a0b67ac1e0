import { IconTrash } from '@tabler/icons-react'
import { fireEvent, screen, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { beforeEach, expect, it, vi } from 'vitest'
import { renderPage } from '#testing/renderer/renderPage.tsx'
import { ActionMenuItems } from '../page/ObjectActions.tsx'
import type { Column } from './column.ts'
import { DataTable } from './DataTable.tsx'
import { RowLink } from './RowLink.tsx'

interface Row {
  readonly name: string
  readonly user?: string
}
const nameOf = ({ name }: Row) => name
const columns: readonly Column<Row>[] = [
  { id: 'name', label: 'Name', width: 200, cell: ({ name }) => <RowLink to={`/${name}`}>{name}</RowLink> },
  { id: 'size', label: 'Size', width: 80, cell: ({ name }) => `size of ${name}` },
  { id: 'node', label: 'Node', width: 80, cell: ({ name }) => <RowLink to="/node">node of {name}</RowLink> },
]
const remove = vi.fn<(name: string) => void>()
const menu = vi.fn(({ name, user }: Row) => (
  <ActionMenuItems
    actions={[
      {
        label: 'Remove…',
        icon: IconTrash,
        disabledReason: user === undefined ? null : `Used by ${user}`,
        run: () => remove(name),
      },
    ]}
  />
))
const bulk = () => null
const Table = ({ rows = [{ name: 'a' }, { name: 'b' }] }: { readonly rows?: readonly Row[] }) => (
  <DataTable
    label="Volumes"
    rows={rows}
    columns={columns}
    rowId={nameOf}
    rowName={nameOf}
    href={({ name }) => `/${name}`}
    menu={menu}
    bulk={bulk}
    empty={null}
  />
)
const rowB = () => screen.getByRole('row', { name: /size of b/ })
const removeItem = () => screen.findByRole('menuitem', { name: 'Remove…' })
/** Returns true if the system menu would open. */
function rightClick(element: Element): boolean {
  fireEvent.mouseDown(element, { button: 2 })
  return fireEvent.contextMenu(element)
}

beforeEach(() => {
  vi.clearAllMocks()
  getSelection()?.removeAllRanges()
})

it.each<[string, () => unknown]>([
  ['its button', () => userEvent.click(screen.getByRole('button', { name: 'Actions for b' }))],
  ['a right-click', () => expect(rightClick(screen.getByText('size of b'))).toBe(false)],
  ['a right-click on its name', () => expect(rightClick(screen.getByText('b'))).toBe(false)],
  ['Shift+F10', () => fireEvent.keyDown(rowB(), { key: 'F10', shiftKey: true })],
  ['the Menu key', () => fireEvent.keyDown(rowB(), { key: 'ContextMenu' })],
])('renders the menu of a row only after %s', async (_, open) => {
  renderPage(<Table />)
  expect(menu).not.toHaveBeenCalled()
  await open()
  await userEvent.click(await removeItem())
  expect(remove.mock.calls).toEqual([['b']])
  expect(screen.queryByRole('menu')).toBeNull()
  expect(rowB().contains(document.activeElement)).toBe(true)
})

it('leaves selected text and links to other objects to the system menu', () => {
  renderPage(<Table />)
  expect(rightClick(screen.getByText('node of b'))).toBe(true)
  getSelection()?.selectAllChildren(screen.getByText('size of b'))
  expect(rightClick(screen.getByText('size of b'))).toBe(true)
  expect(menu).not.toHaveBeenCalled()
  expect(rightClick(screen.getByText('size of a'))).toBe(false)
})

it('opens if the right-click itself selected a word, as on macOS', () => {
  renderPage(<Table />)
  const cell = screen.getByText('size of b')
  fireEvent.mouseDown(cell, { button: 2 })
  getSelection()?.selectAllChildren(cell)
  expect(fireEvent.contextMenu(cell)).toBe(false)
})

it('says that it does not act on the other selected rows', async () => {
  renderPage(<Table />)
  await userEvent.click(screen.getByRole('checkbox', { name: 'Select all shown' }))
  rightClick(rowB())
  expect(within(await screen.findByRole('menu')).getByText('Only b, not the 2 selected')).toBeInTheDocument()
  await userEvent.click(await removeItem())
  expect(remove.mock.calls).toEqual([['b']])
})

it('follows changes to its row, and closes when the row is removed', async () => {
  const view = renderPage(<Table />)
  rightClick(rowB())
  view.rerender(<Table rows={[{ name: 'a' }, { name: 'b', user: 'web' }]} />)
  expect(await removeItem()).toBeDisabled()
  expect(await removeItem()).toHaveAccessibleDescription('Used by web')
  view.rerender(<Table rows={[{ name: 'a' }]} />)
  view.rerender(<Table />)
  expect(screen.queryByRole('menu')).toBeNull()
})
