import { screen, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import type { SwarmEvent } from '../../../shared/state/cluster.ts'
import { health, reason } from '../../../testing/renderer/apiFixtures.ts'
import { accessibilityFindings, renderCluster } from '../../../testing/renderer/renderCluster.tsx'
import { OverviewPage } from './OverviewPage.tsx'

it('lists six problems and expands to show the rest', async () => {
  const reasons = ['web', 'api', 'db', 'cache', 'mail', 'cron', 'proxy', 'auth'].map((name) =>
    reason({ text: `${name} runs 1 of 2 replicas`, link: { kind: 'service', id: name, name } }),
  )
  renderCluster(<OverviewPage />, { snapshot: { health: health({ overall: 'degraded', reasons }) } })
  const list = within(screen.getByRole('region', { name: 'Needs attention' }))
  expect(list.getAllByRole('listitem')).toHaveLength(6)
  await userEvent.click(list.getByRole('button', { name: 'Show 2 more' }))
  expect(list.getAllByRole('listitem')).toHaveLength(8)
})

it('shows no warning on a healthy cluster, and folds the advice', async () => {
  const nodeEvent = (text: string, tone: SwarmEvent['tone']): SwarmEvent => ({
    id: text,
    at: '2020-01-01T10:00:00.000Z',
    type: 'node',
    action: 'update',
    actorId: 'n1',
    actorName: 'node1',
    text,
    tone,
    attributes: {},
  })
  const ongoing = [reason({ kind: 'notBackedUp', text: 'there is no data backup for db', link: null })]
  renderCluster(<OverviewPage />, {
    snapshot: { health: health({ ongoing }) },
    answers: { 'cluster.events': () => [nodeEvent('updated', 'idle'), nodeEvent('is down', 'bad')] },
  })
  const events = await screen.findByRole('region', { name: 'Latest events' })
  expect(within(events).getByRole('listitem')).toHaveTextContent('node1 is down')
  expect(screen.queryByText(/no data backup/)).toBeNull()
  await userEvent.click(screen.getByText('1 suggestion'))
  expect(await screen.findByRole('link', { name: 'Show backups' })).toBeVisible()
  expect(screen.queryByRole('region', { name: 'Needs attention' })).toBeNull()
  expect(document.querySelector('[data-status="warn"], [data-status="bad"]')).toBeNull()
  expect(await accessibilityFindings()).toEqual([])
})
