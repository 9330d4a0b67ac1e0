import { screen } from '@testing-library/react'
import { expect, it } from 'vitest'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { RemoveWithVolumesDialog } from './RemoveWithVolumesDialog.tsx'

const noop = (): void => {}

it('keeps the volume of a mounted folder by default, and names the folder', async () => {
  const copy = {
    nodeId: 'n1',
    hostname: 'node1',
    driver: 'local',
    options: {},
    mountpoint: '',
    sizeBytes: null,
    users: [],
    createdAt: null,
    labels: { 'swarmdeck.folder': 'uploads' },
  }
  const volumes = [
    {
      name: 'shop_uploads',
      stack: 'shop',
      anonymous: false,
      kind: 'local',
      differs: [],
      drifted: [],
      failures: [],
      services: [],
      on: [copy],
    },
  ]
  const action = { kind: 'stack.remove', stack: 'shop' } as const
  renderCluster(<RemoveWithVolumesDialog connectionId="c1" action={action} onTitle={noop} onClose={noop} />, {
    answers: {
      'volumes.read': () => [{ nodes: [], volumes, sized: false, ended: true }],
      'stacks.revisions': () => [],
      'actions.preview': () => ({
        title: 'Remove shop?',
        intro: '',
        consequences: [],
        commands: [],
        confirm: 'Remove shop',
        destructive: true,
        typedName: null,
        note: null,
        asOf: '2026-01-01T00:00:00.000Z',
      }),
    },
  })
  const checkbox = await screen.findByLabelText('shop_uploads on node1')
  expect(checkbox).not.toBeChecked()
  expect(checkbox).toHaveAccessibleDescription('Holds the mounted folder uploads')
})
