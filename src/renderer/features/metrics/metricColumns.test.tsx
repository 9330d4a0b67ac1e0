import { screen, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it, onTestFinished, vi } from 'vitest'
import type { ClusterMetrics } from '#shared/model/metrics.ts'
import { sampleMetrics, sampleNodeMetrics, sampleServiceMetrics } from '#testing/shared/metricsSamples.ts'
import { service } from '#testing/renderer/apiFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { NodesPage } from '../nodes/NodesPage.tsx'
import { ServicesPage } from '../services/ServicesPage.tsx'

const now = (): string => new Date().toISOString()
const cellsOf = async (name: string): Promise<readonly (string | null)[]> => {
  const row = await screen.findByRole('row', { name: new RegExp(name) })
  return within(row)
    .getAllByRole('cell')
    .map((cell) => cell.textContent)
}
const watching = (metrics: ClusterMetrics) => ({ 'metrics.watch': () => [metrics] })

it('shows node metrics, the reason for missing values and the age of stale values', async () => {
  const old = new Date(Date.now() - 130_000).toISOString()
  const metrics = sampleMetrics({
    at: now(),
    nodes: [
      sampleNodeMetrics({ nodeId: 'n1', at: now() }),
      sampleNodeMetrics({ nodeId: 'n2', at: old, cpuPercent: 57 }),
    ],
    missing: [
      {
        nodeId: 'n3',
        error: {
          code: 'ssh.unreachable',
          message: 'node3 is not responding.',
          hint: 'Check its cable.',
          retryable: true,
        },
      },
    ],
  })
  // The traffic columns fit only in a wide table.
  const width = vi.spyOn(HTMLElement.prototype, 'clientWidth', 'get').mockReturnValue(1340)
  onTestFinished(() => width.mockRestore())
  renderCluster(<NodesPage />, { answers: watching(metrics) })
  await screen.findByText('31%')
  const healthy = await cellsOf('node1')
  expect(healthy).toEqual(expect.arrayContaining(['31%', '44%', '52%46 GiB free', '4.2', '6.1', '41 d']))
  expect((await cellsOf('node2')).some((text) => text?.includes('2 min') && text.includes('57%'))).toBe(true)

  const row = await screen.findByRole('row', { name: /node3/ })
  const [dash] = within(row).getAllByRole('button', { name: /^Unknown: node3 is not responding/ })
  if (dash === undefined) throw new Error('no dash')
  await userEvent.hover(dash)
  expect(await screen.findByRole('tooltip')).toHaveTextContent('node3 is not responding. Check its cable.')
})

it('does not mark metrics as stale if a large cluster is polled slowly', async () => {
  const nodes = [sampleNodeMetrics({ nodeId: 'n1', at: new Date(Date.now() - 130_000).toISOString() })]
  renderCluster(<NodesPage />, { answers: watching(sampleMetrics({ at: now(), paceMs: 50_000, nodes })) })
  await screen.findByText('31%')
  expect(await cellsOf('node1')).toContain('31%')
})

it('sorts services by usage, with unmeasured services last', async () => {
  const services = ['web', 'api', 'db'].map((name) => service({ id: name, name, running: 2 }))
  const metrics = sampleMetrics({
    at: now(),
    services: [
      sampleServiceMetrics({ serviceId: 'web', cpuPercent: 20 }),
      sampleServiceMetrics({ serviceId: 'api', cpuPercent: 140, measured: 1 }),
    ],
  })
  renderCluster(<ServicesPage />, {
    answers: watching(metrics),
    snapshot: { services, servicesById: new Map(services.map((each) => [each.id, each])) },
  })
  await screen.findByText('0.20')
  await userEvent.click(screen.getByRole('button', { name: 'CPU, cores' }))
  const names = screen.getAllByRole('row').flatMap((row) => /(web|api|db)/.exec(row.textContent)?.[0] ?? [])
  expect(names).toEqual(['api', 'web', 'db'])
  // Only one of the service's two tasks is measured, so the value is a lower bound.
  expect(screen.getByText('≥ 1.40')).toHaveAttribute('title', 'Includes only 1 of 2 running tasks')
})
