// The Cluster page as a whole: all its panels, what it says while a part cannot be read, and that it stays true.
import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { describe, expect, it } from 'vitest'
import { AppError } from '../../../shared/errors.ts'
import { connection } from '../../../testing/renderer/apiFixtures.ts'
import { accessibilityFindings, drawCluster, type Answers } from '../../../testing/renderer/testCluster.tsx'
import { ClusterPage } from './ClusterPage.tsx'
import { backup, certificate, details, operation } from '../../../testing/renderer/clusterFixtures.ts'
import { preview } from '../../../testing/renderer/previewFixture.ts'

const answers: Answers = {
  'swarm.details': () => details(),
  'swarm.certificates': () => [[certificate()]],
  'swarm.backups': () => [backup()],
  'actions.preview': () => preview({ title: 'Leave the swarm?', confirm: 'Leave swarm', typedName: 'prod' }),
}

it('holds everything about the swarm as such, each panel under a heading', async () => {
  drawCluster(<ClusterPage />, { answers })
  expect(await screen.findByRole('region', { name: 'Raft and scheduling' })).toBeVisible()
  expect(screen.getAllByRole('heading', { level: 2 }).map((each) => each.textContent)).toEqual([
    'Join this swarm',
    'Managers',
    'Certificates',
    'Backup',
    'Autolock',
    'Raft and scheduling',
    'Engines',
  ])
  expect(await screen.findByText('kx2m9v7q1t4w')).toBeVisible()
  expect(await screen.findByRole('list', { name: 'Certificates of the nodes' })).toBeVisible()
  expect(await screen.findByRole('list', { name: 'Backups' })).toBeVisible()
  expect(await accessibilityFindings()).toEqual([])
})

it('says once what could not be read, and the panels that need nothing of it stay', async () => {
  const drawn = drawCluster(<ClusterPage />, {
    answers: {
      ...answers,
      'swarm.details': () => Promise.reject(new AppError('engine.invalid', 'The engine refused it.')),
    },
  })
  expect(await screen.findByText("The swarm's settings could not be read.")).toBeVisible()
  expect(screen.getAllByRole('alert')).toHaveLength(1)
  expect(screen.getByRole('table', { name: 'Managers' })).toBeVisible()
  expect(screen.queryByText(/^Reading the (?:settings|CA|join tokens)/)).toBeNull()
  const before = drawn.inputsOf('swarm.details').length
  await userEvent.click(screen.getByRole('button', { name: 'Retry' }))
  await waitFor(() => expect(drawn.inputsOf('swarm.details').length).toBeGreaterThan(before))
  expect(screen.getByText("The swarm's settings could not be read.")).toBeVisible()
})

it('warns of managers that would be sent to an old address, and offers to renew it', async () => {
  const old = { nodeId: 'n1', name: 'node1', told: '10.20.0.12:2377', now: '10.20.0.14:2377' }
  const drawn = drawCluster(<ClusterPage />, {
    answers: { ...answers, 'swarm.details': () => details({ oldAddress: old }) },
  })
  expect(await screen.findByText('Docker sends new managers to an old address of node1')).toBeVisible()
  expect(screen.getByText(/^not yet: it would not find node1/)).toBeVisible()
  await userEvent.click(screen.getByRole('button', { name: 'Renew its address…' }))
  await waitFor(() =>
    expect(drawn.inputsOf('actions.preview')).toContainEqual({
      connectionId: 'c1',
      action: { kind: 'swarm.renewAddress', node: 'n1' },
    }),
  )
})

it('is read again when an operation on the swarm begins or ends', async () => {
  const drawn = drawCluster(<ClusterPage />, { answers })
  await screen.findByRole('list', { name: 'Backups' })
  const asked = () => drawn.inputsOf('swarm.details').length + drawn.inputsOf('swarm.backups').length
  const first = asked()
  drawn.operate(operation({ action: { kind: 'swarm.backup', node: 'n2', consent: false } }))
  await waitFor(() => expect(asked()).toBe(first + 2))
  drawn.operate(
    operation({ action: { kind: 'swarm.backup', node: 'n2', consent: false }, state: 'converged' }),
  )
  await waitFor(() => expect(asked()).toBe(first + 4))
})

it('an operation of another cluster is none of its business', async () => {
  const drawn = drawCluster(<ClusterPage />, { answers })
  await screen.findByRole('list', { name: 'Backups' })
  drawn.operate(operation({ id: 'o2', connectionId: 'c2', action: { kind: 'swarm.rotateCa' } }))
  drawn.operate(operation({ id: 'o3', action: { kind: 'swarm.rotateCa' } }))
  await screen.findByText('The CA is being rotated')
  expect(drawn.inputsOf('swarm.details')).toHaveLength(2)
})

describe('leaving', () => {
  it('asks with the name typed, as a manager leaves', async () => {
    const drawn = drawCluster(<ClusterPage />, { answers })
    await userEvent.click(screen.getByRole('button', { name: 'Leave swarm…' }))
    await userEvent.type(await screen.findByRole('textbox', { name: 'Type prod to confirm' }), 'prod')
    await userEvent.click(screen.getByRole('button', { name: 'Leave swarm' }))
    await waitFor(() =>
      expect(drawn.inputsOf('actions.run')).toEqual([
        { connectionId: 'c1', action: { kind: 'swarm.leave', force: true, typedName: 'prod' } },
      ]),
    )
  })

  it('is not offered by a read-only connection, nor is anything else that changes the swarm', async () => {
    drawCluster(<ClusterPage />, { answers, picture: { connection: connection({ readOnly: true }) } })
    await screen.findByRole('list', { name: 'Backups' })
    const changing = [
      'Leave swarm…',
      'Add machines…',
      'Rotate the worker token…',
      'Rotate the CA…',
      'Back up now…',
      'Restore…',
      'Edit the settings…',
    ]
    for (const name of changing) {
      expect(screen.getByRole('button', { name })).toHaveAccessibleDescription('This connection is read-only')
    }
    expect(screen.getByRole('switch', { name: 'Autolock' })).toHaveAttribute('aria-disabled', 'true')
  })
})
