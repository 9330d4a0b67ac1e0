import { screen, within } from '@testing-library/react'
import { Navigate, Route, Routes } from 'react-router'
import { expect, it } from 'vitest'
import { toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import { service, task } from '#testing/renderer/apiFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { AppPage } from './AppPage.tsx'

it('shows the version that still answers as live during an update', async () => {
  const versions = ['c', 'b', 'a'].map((name) => ({
    image: `shop:${name}`,
    commit: name.repeat(12),
    at: '2026-01-01T10:00:00.000Z',
  }))
  const labels = toAppRecordLabel({
    source: { url: 'https://git.lab/shop.git' },
    type: 'nodejs',
    port: 3000,
    versions,
  })
  const update = { state: 'updating', message: '', startedAt: null, completedAt: null } as const
  renderCluster(
    <Routes>
      <Route path="/apps/:app" element={<AppPage />} />
      <Route path="*" element={<Navigate to="/apps/shop" />} />
    </Routes>,
    {
      snapshot: {
        services: [
          service({ id: 'shop', name: 'shop', image: 'shop:c', labels, health: 'updating', update }),
        ],
        tasksByService: new Map([
          [
            'shop',
            [
              task({ id: 'old', serviceId: 'shop', image: 'shop:a', phase: 'running' }),
              task({ id: 'new', serviceId: 'shop', image: 'shop:c', phase: 'starting' }),
            ],
          ],
        ]),
      },
    },
  )
  const rows = within(await screen.findByRole('list', { name: 'Versions' })).getAllByRole('listitem')
  expect(rows.map((row) => /Updating|Earlier|Live/.exec(row.textContent)?.[0])).toEqual([
    'Updating',
    'Earlier',
    'Live',
  ])
})

it('does not show a version as live while its site is down', async () => {
  const record = toAppRecordLabel({
    source: { url: 'https://git.lab/shop.git', ref: 'main', path: '' },
    type: 'nodejs',
    port: 3000,
    versions: [{ image: 'shop:a', commit: 'a'.repeat(12), at: '2026-01-01T10:00:00.000Z' }],
  })
  const labels = { ...record, 'swarmdeck.check': 'http://a.test' }
  renderCluster(
    <Routes>
      <Route path="/apps/:app" element={<AppPage />} />
      <Route path="*" element={<Navigate to="/apps/shop" />} />
    </Routes>,
    {
      snapshot: { services: [service({ id: 'shop', name: 'shop', image: 'shop:a', labels })] },
      answers: {
        'sites.list': () => [
          {
            url: 'http://a.test',
            serviceId: 'shop',
            service: 'shop',
            stack: null,
            proxyId: null,
            state: 'down',
            text: 'Responds with 500',
            hint: '',
            record: null,
            certificate: null,
            checkedAt: null,
          },
        ],
      },
    },
  )
  const versions = within(screen.getByRole('list', { name: 'Versions' }))
  await versions.findByText('Site down')
  expect(versions.queryByText('Live')).toBeNull()
})
