import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { accessibilityFindings, renderCluster, threeManagers } from '#testing/renderer/renderCluster.tsx'
import { operation } from '#testing/renderer/clusterFixtures.ts'
import { preview } from '#testing/renderer/previewFixture.ts'
import { InterruptedOperationNotice } from './InterruptedOperationNotice.tsx'

const [, , node3] = threeManagers
const interrupted = operation({
  action: { kind: 'node.drain', node: 'node3', scaleUpFirst: true },
  title: 'Draining node3',
  target: { kind: 'node', id: 'n3', name: 'node3' },
  state: 'stopped',
  ending: 'stop',
  detail: 'node3 is still paused: it takes no new tasks',
  error: new AppError('cancelled', 'Swarmdeck exited during the operation.', {
    details: { cutOff: true, who: 'ana' },
  }).toData(),
  undo: { kind: 'node.availability', node: 'n3', availability: 'active' },
})

it('shows who started the operation and offers to resume or undo it', async () => {
  if (node3 === undefined) throw new Error('the fixture has no node3')
  const view = renderCluster(<InterruptedOperationNotice connectionId="c1" node={node3} />, {
    answers: { 'actions.preview': () => preview({ title: 'Asked' }) },
  })
  expect(screen.queryByRole('status')).toBeNull()
  view.emitOperation(interrupted)
  expect(await screen.findByText('Swarmdeck quit while draining node3')).toBeVisible()
  expect(screen.getByText(/still paused: it takes no new tasks\. Started by ana/)).toBeVisible()
  expect(await accessibilityFindings()).toEqual([])
  await userEvent.click(screen.getByRole('button', { name: 'Undo…' }))
  await userEvent.click(screen.getByRole('button', { name: 'Resume draining…' }))
  const previews = view.inputsOf('actions.preview')
  expect(previews).toContainEqual({ connectionId: 'c1', action: interrupted.undo, undoes: interrupted.id })
  expect(previews).toContainEqual({
    connectionId: 'c1',
    action: { kind: 'node.drain', node: 'n3', scaleUpFirst: true },
  })
})

it('shows no notice for a drain that the user stopped, for another node, or for a backup', async () => {
  if (node3 === undefined) throw new Error('the fixture has no node3')
  const view = renderCluster(<InterruptedOperationNotice connectionId="c1" node={node3} />)
  view.emitOperation({ ...interrupted, error: null })
  view.emitOperation({ ...interrupted, id: 'o2', target: { kind: 'node', id: 'n2', name: 'node2' } })
  view.emitOperation({
    ...interrupted,
    id: 'o3',
    action: { kind: 'swarm.backup', node: 'node3', consent: false },
  })
  // Updates arrive in order. Once the notice for this extra operation appears, all earlier updates have been
  // processed.
  view.emitOperation({ ...interrupted, id: 'o4' })
  expect(await screen.findByText(/Swarmdeck quit/)).toBeVisible()
  view.emitOperation({ ...interrupted, id: 'o4', error: null })
  await waitFor(() => expect(screen.queryByText(/Swarmdeck quit/)).toBeNull())
})
