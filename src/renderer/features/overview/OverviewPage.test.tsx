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

it.each([
  ['connected', '1 failure on node1.', 1],
  ['unreachable', 'The always-on host node1 is unreachable.', 2],
])('shows the failures of a host that is %s', async (state, headline, rows) => {
  const common = {
    ...reason({}),
    connectionId: 'c1',
    ruleName: '',
    since: '2026-01-01T10:00:00.000Z',
    endedAt: null,
    mutedUntil: null,
  }
  const failure = {
    ...common,
    id: -1,
    isHostFailure: true,
    link: { kind: 'backups', id: 'backups', name: 'Backups' },
  }
  renderCluster(<OverviewPage />, {
    snapshot: { health: health({}) },
    answers: {
      'alerts.watch': () => [[failure, { ...common, id: -2 }]],
      'alwaysOn.status': () => [{ state, name: 'node1', reason: null }],
    },
  })
  expect(await screen.findByRole('heading', { name: headline })).toBeVisible()
  const list = within(screen.getByRole('region', { name: 'Needs attention' }))
  expect(await list.findByRole('link', { name: 'Open Backups' })).toHaveAttribute(
    'href',
    expect.stringContaining('/c/c1/'),
  )
  expect(list.getAllByRole('listitem')).toHaveLength(rows)
})
