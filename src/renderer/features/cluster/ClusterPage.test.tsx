import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { connection } from '#testing/renderer/apiFixtures.ts'
import { accessibilityFindings, renderCluster, type FakeHandlers } from '#testing/renderer/renderCluster.tsx'
import { ClusterPage } from './ClusterPage.tsx'
import { certificate, details, operation } from '#testing/renderer/clusterFixtures.ts'
import { preview } from '#testing/renderer/previewFixture.ts'

const answers: FakeHandlers = {
  'swarm.details': () => details(),
  'swarm.certificates': () => [[certificate({ until: '2999-01-01T00:00:00.000Z' })]],
  'actions.preview': () => preview({ title: 'Leave the swarm?', confirm: 'Leave swarm', typedName: 'prod' }),
}

it('shows every panel under its heading', async () => {
  renderCluster(<ClusterPage />, { answers })
  expect(await screen.findByLabelText('Node certificates')).not.toBeVisible()
  await userEvent.click(screen.getByText('Advanced'))
  expect(await screen.findByRole('region', { name: 'Raft and scheduling' })).toBeVisible()
  expect(screen.getAllByRole('heading', { level: 2 }).map((each) => each.textContent)).toEqual([
    'Swarm ports',
    'Exposure',
    'Managers',
    'Site checks',
    'Autolock',
    'Shared stack history',
    'Engines',
    'Certificates',
    'Raft and scheduling',
  ])
  expect(await screen.findByText('kx2m9v7q1t4w')).toBeVisible()
  expect(await screen.findByRole('list', { name: 'Node certificates' })).toBeVisible()
  expect(await accessibilityFindings()).toEqual([])
})

it.each([
  [
    'an expired certificate',
    {
      'swarm.certificates': () => [
        [certificate({ from: '2020-01-01T00:00:00.000Z', until: '2020-04-01T00:00:00.000Z' })],
      ],
    },
  ],
  ['a CA rotation', { 'swarm.details': () => details({ ca: { ...details().ca, rotating: true } }) }],
])('opens Advanced for %s', async (_, overrides) => {
  renderCluster(<ClusterPage />, { answers: { ...answers, ...overrides } })
  await waitFor(() => expect(screen.getByLabelText('Node certificates')).toBeVisible())
})

it('shows a load error once and keeps the panels that do not depend on it', async () => {
  const view = renderCluster(<ClusterPage />, {
    answers: {
      ...answers,
      'swarm.details': () => Promise.reject(new AppError('engine.invalid', 'Docker rejected the request.')),
    },
  })
  expect(await screen.findByText("The swarm's settings could not be read.")).toBeVisible()
  expect(screen.getAllByRole('alert')).toHaveLength(1)
  expect(screen.getByRole('table', { name: 'Managers' })).toBeVisible()
  expect(screen.queryByText(/^Loading (?:settings|the CA)/)).toBeNull()
  const before = view.inputsOf('swarm.details').length
  await userEvent.click(screen.getByRole('button', { name: 'Retry' }))
  await waitFor(() => expect(view.inputsOf('swarm.details').length).toBeGreaterThan(before))
  expect(screen.getByText("The swarm's settings could not be read.")).toBeVisible()
})

it('warns about a stale manager address and offers to update it', async () => {
  const old = { nodeId: 'n1', name: 'node1', told: '10.20.0.12:2377', now: '10.20.0.14:2377' }
  const view = renderCluster(<ClusterPage />, {
    answers: { ...answers, 'swarm.details': () => details({ oldAddress: old }) },
  })
  expect(await screen.findByText('Docker sends new managers to node1’s old address')).toBeVisible()
  await userEvent.click(screen.getByRole('button', { name: 'Update address…' }))
  await waitFor(() =>
    expect(view.inputsOf('actions.preview')).toContainEqual({
      connectionId: 'c1',
      action: { kind: 'swarm.renewAddress', node: 'n1' },
    }),
  )
})

it('reloads when a swarm operation starts or finishes', async () => {
  const view = renderCluster(<ClusterPage />, { answers })
  await screen.findByRole('list', { name: 'Node certificates' })
  const requestCount = () => view.inputsOf('swarm.details').length
  const first = requestCount()
  view.emitOperation(operation({ action: { kind: 'swarm.backup', node: 'n2', consent: false } }))
  await waitFor(() => expect(requestCount()).toBe(first + 1))
  view.emitOperation(
    operation({ action: { kind: 'swarm.backup', node: 'n2', consent: false }, state: 'converged' }),
  )
  await waitFor(() => expect(requestCount()).toBe(first + 2))
})

it('ignores operations on other clusters', async () => {
  const view = renderCluster(<ClusterPage />, { answers })
  await screen.findByRole('list', { name: 'Node certificates' })
  view.emitOperation(operation({ id: 'o2', connectionId: 'c2', action: { kind: 'swarm.rotateCa' } }))
  view.emitOperation(operation({ id: 'o3', action: { kind: 'swarm.rotateCa' } }))
  await screen.findByText('The CA is being rotated')
  expect(view.inputsOf('swarm.details')).toHaveLength(2)
})

describe('leaving', () => {
  it('requires the typed cluster name', async () => {
    const view = renderCluster(<ClusterPage />, { answers })
    await userEvent.click(screen.getByRole('button', { name: 'Leave swarm…' }))
    await userEvent.type(await screen.findByRole('textbox', { name: 'Type prod to confirm' }), 'prod')
    await userEvent.click(screen.getByRole('button', { name: 'Leave swarm' }))
    await waitFor(() =>
      expect(view.inputsOf('actions.run')).toEqual([
        { connectionId: 'c1', action: { kind: 'swarm.leave', force: true, typedName: 'prod' } },
      ]),
    )
  })

  it('is disabled on a read-only connection, like all other changes', async () => {
    renderCluster(<ClusterPage />, { answers, snapshot: { connection: connection({ readOnly: true }) } })
    await screen.findByRole('list', { name: 'Node certificates' })
    const changing = ['Leave swarm…', 'Add a node…', 'Change', 'Rotate the CA…', 'Edit the settings…']
    for (const name of changing) {
      expect(screen.getByRole('button', { name })).toHaveAccessibleDescription('This connection is read-only')
    }
    expect(screen.getByRole('switch', { name: 'Autolock' })).toHaveAttribute('aria-disabled', 'true')
  })
})
