import { screen, waitFor } from '@testing-library/react'
import { expect, test, vi } from 'vitest'
import { operation } from '#testing/renderer/clusterFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { useDatabaseBackups } from './DatabaseBackups.tsx'

function CoveringRule() {
  const { rule } = useDatabaseBackups()({ name: 'shop_db', stack: 'shop' })
  return rule === undefined ? null : <h1>{rule?.name ?? 'None'}</h1>
}

test.each([
  ['all data', 'Nightly', {}],
  ['its stack', 'Nightly', { stack: 'shop' }],
  ['another stack', 'None', { stack: 'blog' }],
  ['the database', 'Nightly', { sources: [{ kind: 'database', service: 'shop_db' }] }],
  ['another database', 'None', { sources: [{ kind: 'database', service: 'blog_db' }] }],
])('with a rule for %s, the backup rule of a database is %s', async (_name, expected, scope) => {
  const rule = {
    id: 'r1',
    connectionId: 'c1',
    name: 'Nightly',
    on: true,
    by: 'ana',
    when: { kind: 'schedule', words: 'daily at 03:00', cron: '0 3 * * *', timeZone: 'UTC' },
    actions: [{ kind: 'backup.create', sources: [], destination: 'nas', ...scope }],
    nextAt: null,
    last: null,
  }
  renderCluster(<CoveringRule />, {
    answers: { 'automation.watch': () => [{ rules: [rule], runs: [], followsLabels: false }] },
  })
  expect(await screen.findByRole('heading')).toHaveTextContent(expected)
})

test('the backups are read again after a database is added', async () => {
  const read = vi.fn(() => [])
  const view = renderCluster(<CoveringRule />, { answers: { 'backups.read': read } })
  await waitFor(() => expect(read).toHaveBeenCalledOnce())
  const action = { kind: 'database.add', app: 'shop', engine: 'postgres' } as const
  view.emitOperation(operation({ action, state: 'converged', endedAt: '2026-01-01T10:00:00Z' }))
  await waitFor(() => expect(read).toHaveBeenCalledTimes(2))
})
