// The recovery page at its own address: what is left to do once the swarm decides again.
import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { drawCluster } from '../../../../testing/renderer/testCluster.tsx'
import { manager, recovery } from '../../../../testing/renderer/recoveryFixtures.ts'
import { RecoveryPage } from './RecoveryPage.tsx'

it('after a new cluster was forced it says who has to join again, and helps with it', async () => {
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
  expect(await screen.findByRole('heading', { level: 1, name: 'prod has its quorum' })).toBeVisible()
  expect(screen.getByText('The swarm has a leader. 1 of 1 manager is seen from here.')).toBeVisible()
  await userEvent.click(screen.getByRole('button', { name: 'Add machines…' }))
  await waitFor(() => expect(drawn.inputsOf('setup.create')).toEqual([{ connectionId: 'c1' }]))
})

it('calls a manager that cannot be asked lost only where the swarm has lost its quorum', async () => {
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

it('offers a login that was refused again only when asked to look again', async () => {
  const managers = [manager(), manager({ nodeId: 'n2', name: 'node2', state: 'loginRefused', detail: 'No.' })]
  const drawn = drawCluster(<RecoveryPage />, {
    answers: { 'swarm.recovery': () => recovery({ managers, steps: [] }), 'nodes.testLink': () => [] },
  })
  expect(await screen.findByText('Login refused')).toBeVisible()
  expect(drawn.inputsOf('nodes.testLink')).toEqual([])
  await userEvent.click(screen.getByRole('button', { name: 'Look again' }))
  await waitFor(() => expect(drawn.inputsOf('nodes.testLink')).toEqual([{ connectionId: 'c1', node: 'n2' }]))
})
