import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { MemoryRouter } from 'react-router'
import { MantineProvider } from '@mantine/core'
import { render } from '@testing-library/react'
import { contract } from '#shared/contract/index.ts'
import type { SetupSummary } from '#shared/model/setup/setup.ts'
import { buildTypedClient } from '#shared/rpc/dispatch.ts'
import { createTestApi } from '#testing/renderer/testApi.ts'
import { ApiProvider } from '#api/ApiProvider.tsx'
import { SetupList } from './SetupList.tsx'

const summary = (overrides: Partial<SetupSummary>): SetupSummary => ({
  id: 's1',
  kind: 'new',
  name: 'prod-eu',
  machines: 5,
  connectionId: null,
  updatedAt: '2026-01-01T10:00:00.000Z',
  state: 'draft',
  holdsKey: false,
  ...overrides,
})

function renderList(first: readonly SetupSummary[]) {
  let setups = first
  const removed: unknown[] = []
  const client = buildTypedClient(contract, {
    async call(name, _method, input) {
      if (name === 'setup.list') return setups
      removed.push(input)
      setups = setups.slice(1)
      return undefined
    },
    listen: () => ({ [Symbol.asyncIterator]: () => ({ next: () => new Promise<never>(() => {}) }) }),
  })
  const api = createTestApi(client)
  render(
    <MantineProvider env="test">
      <ApiProvider api={api}>
        <MemoryRouter>
          <SetupList />
        </MemoryRouter>
      </ApiProvider>
    </MantineProvider>,
  )
  return { removed }
}

it('links to each setup', async () => {
  renderList([
    summary({}),
    summary({ id: 's2', kind: 'join', name: 'ams', machines: 2, state: 'stopped' }),
    summary({ id: 's3', name: 'lab', state: 'running' }),
  ])
  expect(await screen.findByRole('link', { name: 'Continue prod-eu' })).toHaveAttribute('href', '/setup/s1')
  expect(screen.getByRole('link', { name: 'Continue servers for ams' })).toHaveAttribute('href', '/setup/s2')
  expect(screen.getByRole('link', { name: 'Show lab' })).toBeVisible()
  expect(screen.queryByRole('button', { name: 'Delete lab' })).toBeNull()
})

it('warns that changes remain on the servers when a stopped setup is deleted', async () => {
  const page = renderList([summary({ state: 'stopped' })])
  await userEvent.click(await screen.findByRole('button', { name: 'Delete prod-eu' }))
  const dialog = within(await screen.findByRole('dialog', { name: 'Delete the setup for prod-eu?' }))
  expect(dialog.getByText('Changes already made to the servers will remain.')).toBeVisible()
  await userEvent.click(dialog.getByRole('button', { name: 'Delete setup' }))
  await waitFor(() => expect(page.removed).toEqual([{ id: 's1' }]))
  await waitFor(() => expect(screen.queryByText('prod-eu')).toBeNull())
})

it('warns that deleting a stopped setup also deletes its unlock key', async () => {
  renderList([summary({ state: 'stopped', holdsKey: true })])
  await userEvent.click(await screen.findByRole('button', { name: 'Delete prod-eu' }))
  const dialog = within(await screen.findByRole('dialog', { name: 'Delete the setup for prod-eu?' }))
  expect(dialog.getByText('The stored unlock key will be deleted.')).toBeVisible()
  expect(dialog.getByText('Changes already made to the servers will remain.')).toBeVisible()
})

it('shows that a finished setup stores the unlock key, and warns before deleting it', async () => {
  const page = renderList([summary({ state: 'done', holdsKey: true })])
  expect(await screen.findByText('Done, unlock key stored')).toBeVisible()
  expect(screen.getByRole('link', { name: 'Show prod-eu' })).toHaveAttribute('href', '/setup/s1')
  await userEvent.click(screen.getByRole('button', { name: 'Delete prod-eu' }))
  const dialog = within(await screen.findByRole('dialog', { name: 'Delete the setup for prod-eu?' }))
  expect(dialog.getByText('The stored unlock key will be deleted.')).toBeVisible()
  await userEvent.type(dialog.getByRole('textbox'), 'prod-eu')
  await userEvent.click(dialog.getByRole('button', { name: 'Delete setup' }))
  await waitFor(() => expect(page.removed).toEqual([{ id: 's1' }]))
})
