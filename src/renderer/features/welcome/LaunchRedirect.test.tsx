import { act, fireEvent, screen } from '@testing-library/react'
import { createMemoryRouter, RouterProvider, UNSAFE_LocationContext as LocationContext } from 'react-router'
import { expect, it, vi } from 'vitest'
import { renderCluster, type FakeHandlers } from '#testing/renderer/renderCluster.tsx'
import { LaunchRedirect } from './LaunchRedirect.tsx'

const setup = {
  id: 's1',
  kind: 'new',
  name: 'swarm',
  machines: 3,
  connectionId: null,
  updatedAt: '2026-01-01T10:00:00.000Z',
  state: 'draft',
  holdsKey: false,
}

function launch(lastCluster: string, answers: FakeHandlers = {}) {
  const settings = Promise.withResolvers<{ element: string }>()
  const router = createMemoryRouter(
    [
      { path: '/', element: 'Start page' },
      { path: '/launch/:lastCluster', element: <LaunchRedirect /> },
      { path: '/c/c1/overview', element: 'Overview' },
      { path: '/settings', lazy: () => settings.promise },
    ],
    { initialEntries: [`/launch/${lastCluster}`] },
  )
  const view = renderCluster(
    // Hides the fixture's router, which cannot load pages lazily.
    <LocationContext value={null!}>
      <RouterProvider router={router} useTransitions={false} />
    </LocationContext>,
    { answers: { 'setup.list': () => [], ...answers } },
  )
  return { router, settings, view }
}

it.each([
  ['the last cluster', 'c1', [{ ...setup, machines: 0 }], 'Overview'],
  ['the start page if the cluster was removed', 'removed', [], 'Start page'],
  ['the start page after an interrupted setup', 'c1', [{ ...setup, state: 'stopped' }], 'Start page'],
])('opens %s', async (_, id, setups, page) => {
  launch(id, { 'setup.list': () => setups })
  expect(await screen.findByText(page)).toBeVisible()
  expect(screen.queryByText('Show drafts')).toBeNull()
})

it.each([
  ['a stack', { 'drafts.list': () => [{ connectionId: 'c1', form: 'stack', subject: '' }] }],
  ['a setup', { 'setup.list': () => [setup] }],
])('points to the draft of %s', async (_, answers) => {
  launch('c1', answers)
  await screen.findByText('Overview')
  fireEvent.click(await screen.findByText('Show drafts'))
  expect(await screen.findByText('Start page')).toBeVisible()
})

it('lets a page that is still loading win', async () => {
  const { router, settings, view } = launch('c1', { 'setup.list': () => [setup] })
  act(() => void router.navigate('/settings'))
  await act(() => vi.waitFor(() => expect(view.dumpCache()).toContain(setup.id)))
  settings.resolve({ element: 'Settings' })
  expect(await screen.findByText('Settings')).toBeVisible()
})
