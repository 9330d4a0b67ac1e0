import { screen, within } from '@testing-library/react'
import { expect, it } from 'vitest'
import { STOPPED_LABEL } from '../../../shared/model/swarm/service.ts'
import { health, service } from '../../../testing/renderer/apiFixtures.ts'
import { renderCluster } from '../../../testing/renderer/renderCluster.tsx'
import { address } from '../../api/pageUrls.ts'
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

it('explains the quorum only if a manager is unreachable', () => {
  const withReachable = (reachable: number) => ({
    health: health({ quorum: { ...health().quorum, managers: 3, needed: 2, reachable } }),
  })
  const page = renderCluster(<OverviewPage />, { snapshot: withReachable(3) })
  expect(region('Nodes').queryByText(/^Quorum/)).toBeNull()
  page.setSnapshot(withReachable(1))
  expect(region('Nodes').getByRole('link', { name: 'What to do' })).toBeVisible()
})
