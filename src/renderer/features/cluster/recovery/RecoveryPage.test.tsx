import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { manager, recovery } from '#testing/renderer/recoveryFixtures.ts'
import { RecoveryPage } from './RecoveryPage.tsx'

it('lists the nodes that must rejoin after a forced new cluster, and offers to add them', async () => {
  const view = renderCluster(<RecoveryPage />, {
    answers: {
      'swarm.recovery': () =>
        recovery({
          quorum: true,
          managers: [manager()],
          needed: 1,
          up: 1,
          steps: [
            {
              kind: 'rejoin',
              title: 'Let node2 and node3 join again',
              detail: 'They still believe in the old swarm.',
              manager: null,
              commands: ['docker swarm leave --force'],
            },
          ],
        }),
    },
  })
  expect(await screen.findByRole('heading', { level: 1, name: 'prod has quorum' })).toBeVisible()
  expect(
    screen.getByText('The swarm has a leader. 1 of 1 manager is reachable from Swarmdeck.'),
  ).toBeVisible()
  await userEvent.click(screen.getByRole('button', { name: 'Add servers…' }))
  await waitFor(() => expect(view.inputsOf('setup.create')).toEqual([{ connectionId: 'c1' }]))
})

it('shows a manager with unknown status as unreachable only if quorum is lost', async () => {
  const managers = [
    manager(),
    manager({ nodeId: 'n2', name: 'node2', state: 'unknown', detail: 'Not connected.' }),
  ]
  const renderPage = (quorum: boolean) =>
    renderCluster(<RecoveryPage />, {
      answers: { 'swarm.recovery': () => recovery({ quorum, managers, steps: [] }) },
    })
  const withQuorum = renderPage(true)
  expect(await screen.findByRole('img', { name: '2 managers, 2 of them reachable' })).toBeVisible()
  withQuorum.unmount()
  renderPage(false)
  expect(await screen.findByRole('img', { name: '2 managers, 1 of them reachable' })).toBeVisible()
})

it('retries rejected credentials only when the user clicks "Check again"', async () => {
  const managers = [manager(), manager({ nodeId: 'n2', name: 'node2', state: 'loginRefused', detail: 'No.' })]
  const view = renderCluster(<RecoveryPage />, {
    answers: { 'swarm.recovery': () => recovery({ managers, steps: [] }), 'nodes.testLink': () => [] },
  })
  expect(await screen.findByText('Login refused')).toBeVisible()
  expect(view.inputsOf('nodes.testLink')).toEqual([])
  await userEvent.click(screen.getByRole('button', { name: 'Check again' }))
  await waitFor(() => expect(view.inputsOf('nodes.testLink')).toEqual([{ connectionId: 'c1', node: 'n2' }]))
})
