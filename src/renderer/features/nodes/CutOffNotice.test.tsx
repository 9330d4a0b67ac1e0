// A node that an earlier run of the program left paused: its page says so, with the ways on and back.
import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { AppError } from '../../../shared/errors.ts'
import { accessibilityFindings, drawCluster, threeManagers } from '../../../testing/renderer/testCluster.tsx'
import { operation } from '../../../testing/renderer/clusterFixtures.ts'
import { preview } from '../../../testing/renderer/previewFixture.ts'
import { CutOffNotice } from './CutOffNotice.tsx'

const [, , node3] = threeManagers
const cutOff = operation({
  action: { kind: 'node.drain', node: 'node3', scaleUpFirst: true },
  title: 'Draining node3',
  target: { kind: 'node', id: 'n3', name: 'node3' },
  state: 'stopped',
  ending: 'stop',
  detail: 'node3 is still paused: it takes no new tasks',
  error: new AppError('cancelled', 'Swarmdeck ended in the middle.', {
    details: { cutOff: true, who: 'ana' },
  }).toData(),
  undo: { kind: 'node.availability', node: 'n3', availability: 'active' },
})

it('names who had begun it, and offers to go on or to put it back', async () => {
  if (node3 === undefined) throw new Error('there are three')
  const drawn = drawCluster(<CutOffNotice connectionId="c1" node={node3} />, {
    answers: { 'actions.preview': () => preview({ title: 'Asked' }) },
  })
  expect(screen.queryByRole('status')).toBeNull()
  drawn.operate(cutOff)
  expect(await screen.findByText('Swarmdeck ended while draining node3')).toBeVisible()
  expect(screen.getByText(/still paused: it takes no new tasks\. Begun by ana/)).toBeVisible()
  expect(await accessibilityFindings()).toEqual([])
  await userEvent.click(screen.getByRole('button', { name: 'Put it back…' }))
  await userEvent.click(screen.getByRole('button', { name: 'Go on draining it…' }))
  const asked = drawn.inputsOf('actions.preview')
  expect(asked).toContainEqual({ connectionId: 'c1', action: cutOff.undo })
  expect(asked).toContainEqual({
    connectionId: 'c1',
    action: { kind: 'node.drain', node: 'n3', scaleUpFirst: true },
  })
})

it('says nothing of a drain that the user stopped, of another node, nor of a backup', async () => {
  if (node3 === undefined) throw new Error('there are three')
  const drawn = drawCluster(<CutOffNotice connectionId="c1" node={node3} />)
  drawn.operate({ ...cutOff, error: null })
  drawn.operate({ ...cutOff, id: 'o2', target: { kind: 'node', id: 'n2', name: 'node2' } })
  drawn.operate({ ...cutOff, id: 'o3', action: { kind: 'swarm.backup', node: 'node3', consent: false } })
  // What is told comes one after the other: once this one has come and gone, so have those before it.
  drawn.operate({ ...cutOff, id: 'o4' })
  expect(await screen.findByText(/Swarmdeck ended/)).toBeVisible()
  drawn.operate({ ...cutOff, id: 'o4', error: null })
  await waitFor(() => expect(screen.queryByText(/Swarmdeck ended/)).toBeNull())
})
