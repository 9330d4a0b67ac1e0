import { screen, within } from '@testing-library/react'
import { expect, it } from 'vitest'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { BackupsPage } from './BackupsPage.tsx'

it('offers only the setup before the first backup, and a way to existing backups', async () => {
  renderCluster(<BackupsPage />, {
    answers: {
      'backups.read': () => [{ nodes: [], data: [], unsupported: [], destinations: [], ended: true }],
      'backups.definitions': () => [],
      'automation.watch': () => [{ rules: [], runs: [], followsLabels: false }],
    },
  })
  expect(await screen.findByText('Set up backups…')).toBeVisible()
  expect(screen.queryByText('Back up all…')).toBeNull()
  const existing = within(screen.getByText('Already have backups?'))
  for (const label of ['Restore a cluster…', 'Destinations…'])
    expect(screen.getAllByText(label)).toEqual([existing.getByText(label)])
})

it('does not ask about existing backups while loading, but already offers a restore', () => {
  renderCluster(<BackupsPage />)
  expect(screen.queryByText('Already have backups?')).toBeNull()
  for (const label of ['Restore a cluster…', 'Destinations…']) expect(screen.getByText(label)).toBeVisible()
})
