import { screen, waitFor } from '@testing-library/react'
import { expect, it } from 'vitest'
import type { SwarmEvent } from '#shared/state/cluster.ts'
import { change, service } from '#testing/renderer/apiFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { ActionOriginContext } from '../actions/useActionDialog.tsx'
import { RollbackDialog } from './RollbackDialog.tsx'

const update = (from: string, to: string): SwarmEvent => ({
  id: to,
  actorId: 's1',
  actorName: 'web',
  text: 'updated',
  tone: 'ok',
  at: '2026-01-01T10:00:00.000Z',
  type: 'service',
  action: 'update',
  attributes: { 'image.old': from, 'image.new': to },
  changes: [],
})

const createDialogs = () =>
  [{}, { undoes: 'op1' }].map((origin, index) => (
    <ActionOriginContext key={index} value={origin}>
      <RollbackDialog
        connectionId="c1"
        action={{ kind: 'service.rollback', service: 'web' }}
        onTitle={() => {}}
        onClose={() => {}}
      />
    </ActionOriginContext>
  ))

it('offers older images for a rollback, but not for an Undo', async () => {
  const view = renderCluster(createDialogs(), {
    answers: {
      'cluster.watch': () => [change({ reset: true, services: [service({ name: 'web', image: 'web:3' })] })],
      'cluster.events': () => [update('web:1', 'web:2'), update('web:2', 'web:3')],
    },
  })
  // The dialog expects a cluster that has already loaded.
  await waitFor(() => {
    view.rerender(createDialogs())
    expect(view.inputsOf('cluster.events')).not.toEqual([])
  })
  expect(await screen.findAllByRole('radio', { name: 'web:1' })).toHaveLength(1)
})
