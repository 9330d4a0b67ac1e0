import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { drawCluster } from '../../../../testing/renderer/testCluster.tsx'
import { manager, recovery } from '../../../../testing/renderer/recoveryFixtures.ts'
import { RecoveryPage } from './RecoveryPage.tsx'

it('lists the nodes that must rejoin after a forced new cluster, and offers to add them', async () => {
  const drawn = drawCluster(<RecoveryPage />, {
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
  await waitFor(() => expect(drawn.inputsOf('setup.create')).toEqual([{ connectionId: 'c1' }]))
})

it('shows a manager with unknown status as unreachable only if quorum is lost', async () => {
  const managers = [manager(), manager({ nodeId: 'n2', name: 'node2', state: 'unknown', detail: 'No link.' })]
  const draw = (quorum: boolean) =>
    drawCluster(<RecoveryPage />, {
      answers: { 'swarm.recovery': () => recovery({ quorum, managers, steps: [] }) },
    })
  const holding = draw(true)
  expect(await screen.findByRole('img', { name: '2 managers, 2 of them reachable' })).toBeVisible()
  holding.leave()
  draw(false)
  expect(await screen.findByRole('img', { name: '2 managers, 1 of them reachable' })).toBeVisible()
})

it('retries a rejected login only when the user checks again', async () => {
  const managers = [manager(), manager({ nodeId: 'n2', name: 'node2', state: 'loginRefused', detail: 'No.' })]
  const drawn = drawCluster(<RecoveryPage />, {
    answers: { 'swarm.recovery': () => recovery({ managers, steps: [] }), 'nodes.testLink': () => [] },
  })
  expect(await screen.findByText('Login refused')).toBeVisible()
  expect(drawn.inputsOf('nodes.testLink')).toEqual([])
  await userEvent.click(screen.getByRole('button', { name: 'Check again' }))
  await waitFor(() => expect(drawn.inputsOf('nodes.testLink')).toEqual([{ connectionId: 'c1', node: 'n2' }]))
})
