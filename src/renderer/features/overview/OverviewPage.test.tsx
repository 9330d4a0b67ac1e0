import { screen, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import type { SwarmEvent } from '#shared/state/cluster.ts'
import { health, reason } from '#testing/renderer/apiFixtures.ts'
import { accessibilityFindings, renderCluster } from '#testing/renderer/renderCluster.tsx'
import { OverviewPage } from './OverviewPage.tsx'

it('lists six problems with their actions and output, and expands to show the rest', async () => {
  const action = { label: 'Restart…', action: { kind: 'service.restart', service: 'web' } } as const
  const rows = ['web', 'api', 'db', 'cache', 'mail', 'cron', 'proxy', 'auth'].map((id) => ({
    id,
    severity: 'degraded',
    problems: [
      { ...reason({ action, evidence: `panic in ${id}` }), kind: 'failure', key: id, mutedUntil: null },
    ],
    affected: [],
    mutedUntil: null,
  }))
  renderCluster(<OverviewPage />, { snapshot: { live: false }, answers: { 'problems.watch': () => [rows] } })
  expect(await screen.findByRole('heading', { name: /^As of .*: 8 problems$/ })).toBeVisible()
  const list = within(screen.getByRole('region', { name: 'Problems' }))
  expect(list.getAllByText('Restart…')).toHaveLength(6)
  expect(list.queryByText('panic in web')).toBeNull()
  await userEvent.click(list.getAllByRole('button', { name: /^Details/ })[0]!)
  expect(list.getByText('panic in web')).toBeVisible()
  await userEvent.click(list.getByRole('button', { name: 'Show 2 more' }))
  expect(list.getAllByRole('listitem')).toHaveLength(8)
})

it('shows no warning on a healthy cluster, and folds the advice', async () => {
  const nodeEvent = (text: string, tone: SwarmEvent['tone'], attributes = {}): SwarmEvent => ({
    id: text,
    at: '2020-01-01T10:00:00.000Z',
    type: 'node',
    action: 'update',
    actorId: 'n1',
    actorName: 'node1',
    text,
    tone,
    attributes,
  })
  const ongoing = [reason({ kind: 'notBackedUp', text: 'there is no data backup for db', link: null })]
  renderCluster(<OverviewPage />, {
    snapshot: { health: health({ ongoing }) },
    answers: {
      'cluster.events': () => [
        nodeEvent('updated', 'idle'),
        nodeEvent('is down', 'bad', { 'state.new': 'down' }),
      ],
    },
  })
  const events = await screen.findByRole('region', { name: 'Latest activity' })
  expect(within(events).getByRole('listitem')).toHaveTextContent('node1 is down')
  expect(await screen.findByRole('link', { name: 'Show backups' })).toBeVisible()
  expect(screen.queryByRole('list', { name: 'Current problems' })).toBeNull()
  expect(document.querySelector('[data-status="warn"], [data-status="bad"]')).toBeNull()
  expect(await accessibilityFindings()).toEqual([])
})
