import { screen, within } from '@testing-library/react'
import { expect, it } from 'vitest'
import { STOPPED_LABEL } from '#shared/model/swarm/service.ts'
import { reason, service } from '#testing/renderer/apiFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { address } from '#api/pageUrls.ts'
import { OverviewPage } from './OverviewPage.tsx'

const region = (name: string) => within(screen.getByRole('region', { name }))

it('shows a handful of standalone services, with their logs', () => {
  const services = Array.from({ length: 50 }, (_, index) =>
    service({ id: `s${index}`, name: `web${index}`, stack: null }),
  )
  renderCluster(<OverviewPage />, { snapshot: { services } })
  const logs = region('Services').getAllByRole('link', { name: 'Logs' })
  expect(logs).toHaveLength(6)
  expect(logs[0]).toHaveAttribute('href', address.service('c1', 'web0', 'logs'))
  expect(region('Services').getByRole('link', { name: 'All 50 services' })).toBeVisible()
})

it('offers to start a stopped stack', () => {
  const stopped = service({
    stack: 'blog',
    mode: { kind: 'replicated', replicas: 0 },
    labels: { [STOPPED_LABEL]: '1' },
  })
  renderCluster(<OverviewPage />, { snapshot: { services: [stopped] } })
  expect(region('Stacks and apps').getByRole('button', { name: 'Start…' })).toBeVisible()
})

it.each([
  ['warn', { severity: 'degraded', services: ['shop_web'] }],
  ['warn', { severity: 'degraded', concerns: [{ kind: 'service', id: 'shop_web' }] }],
  ['warn', { severity: 'degraded', key: 'deploy shop_web' }],
  ['bad', { severity: 'critical', link: { kind: 'service', id: 's1', name: 'shop_web' } }],
])('a running stack is marked %s if a problem has %j', async (status, fields) => {
  const problem = { ...reason({ link: null }), key: 'key', mutedUntil: null, ...fields }
  const row = { id: 'row', severity: fields.severity, problems: [problem], affected: [], mutedUntil: null }
  const services = [
    service({ id: 's1', name: 'shop_web', stack: 'shop' }),
    service({ id: 's2', name: 'blog_web', stack: 'blog' }),
  ]
  renderCluster(<OverviewPage />, { snapshot: { services }, answers: { 'problems.watch': () => [[row]] } })
  const label = await region('Stacks and apps').findByTitle('Problem')
  expect(label.closest('li')).toHaveTextContent('shop')
  expect(label.querySelector('[data-status]')).toHaveAttribute('data-status', status)
})
