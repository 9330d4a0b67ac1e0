import { screen, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { sampleHistory } from '#testing/shared/metricsSamples.ts'
import { service } from '#testing/renderer/apiFixtures.ts'
import { accessibilityFindings, renderCluster } from '#testing/renderer/renderCluster.tsx'
import { MetricsPane } from './MetricsPane.tsx'

const start = new Date('2026-01-01T14:00:00').getTime()
const MINUTE_MS = 60_000
const history = sampleHistory({
  times: Array.from({ length: 10 }, (_, index) => start + index * MINUTE_MS),
  cpu: [
    { name: '', values: [10, 20, null, null, null, 60, 70, 80, 90, 95] },
    { name: 'web.1', values: [1, 2, null, null, null, 6, 7, 8, 9, 9.5] },
  ],
  memory: [
    { name: '', values: [1, 1, null, null, null, 1, 1, 1, 1, 2].map((each) => each && each * 2 ** 30) },
  ],
  marks: [{ at: start + 6 * MINUTE_MS, text: 'Update to shop/web:4.12' }],
})
const renderPane = (respond: () => unknown) =>
  renderCluster(<MetricsPane subject={{ kind: 'node', id: 'n4' }} name="node4" memoryTotal={4 * 2 ** 30} />, {
    answers: { 'metrics.history': respond },
  })
const valueOf = (name: string): string | null =>
  screen.getByRole('slider', { name }).getAttribute('aria-valuetext')

it('moves a shared crosshair, zooms into a range and zooms out', async () => {
  const user = userEvent.setup()
  renderPane(() => history)
  const cpu = await screen.findByRole('slider', { name: 'CPU of node4 over time' })
  expect(valueOf('CPU of node4 over time')).toBe('14:09: 95%')
  cpu.focus()
  await user.keyboard('{ArrowLeft}{ArrowLeft}')
  expect(valueOf('CPU of node4 over time')).toBe('14:07: 80%')
  expect(valueOf('Memory of node4 over time')).toBe('14:07: 1 GiB')

  await user.keyboard('{Shift>}{ArrowLeft}{ArrowLeft}{/Shift}{Enter}')
  expect(screen.getByText(/^14:05 to 14:07/)).toBeVisible()
  await user.keyboard('{Home}')
  expect(valueOf('CPU of node4 over time')).toBe('14:05: 60%')
  await user.keyboard('{Escape}')
  expect(screen.queryByText(/^14:05 to 14:07/)).toBeNull()
  await user.keyboard('{Home}')
  expect(valueOf('CPU of node4 over time')).toBe('14:00: 10%')
})

it('provides a text summary of the series, markers and gaps', async () => {
  renderPane(() => history)
  const cpu = await screen.findByRole('region', { name: 'CPU' })
  expect(within(cpu).getByRole('row', { name: /^CPU/ }).textContent).toBe('CPU95%10%61%95%')
  const notes = within(cpu)
    .getAllByRole('listitem')
    .map((item) => item.textContent)
  expect(notes).toEqual(['not recorded from 14:01 to 14:05', '14:06 Update to shop/web:4.12'])
  expect(await accessibilityFindings()).toEqual([])
})

it('links a marker to that change in the service history', async () => {
  const user = userEvent.setup()
  const { path } = renderCluster(
    <MetricsPane subject={{ kind: 'service', id: 's1' }} name="web.2" line="web.1" />,
    {
      answers: { 'metrics.history': () => history },
      snapshot: { servicesById: new Map([['s1', service({ id: 's1', name: 'web' })]]) },
    },
  )
  const [mark] = await screen.findAllByRole('link', { name: '14:06 Update to shop/web:4.12' })
  ;(await screen.findByRole('slider', { name: 'CPU of web.2 over time' })).focus()
  await user.tab()
  expect(mark).toHaveFocus()
  expect(mark).toHaveAttribute('href', expect.stringContaining(`?at=${start + 6 * MINUTE_MS}`))
  await user.keyboard('{Enter}')
  expect(path()).toBe('/c/c1/services/web/history')
})

it('labels the chart as a total if there is no per-task history', async () => {
  renderCluster(<MetricsPane subject={{ kind: 'service', id: 's1' }} name="web" />, {
    answers: { 'metrics.history': () => ({ ...history, cpu: history.cpu.slice(0, 1) }) },
  })
  expect(await screen.findByRole('region', { name: 'CPU' })).toHaveTextContent('cores total')
  expect(screen.getByText(/Only the total for all tasks is recorded/)).toBeVisible()
})

it('shows an empty state if nothing was recorded yet', async () => {
  renderPane(() => sampleHistory({ times: [start], cpu: [{ name: '', values: [null] }] }))
  expect(await screen.findByRole('heading', { name: 'Nothing recorded yet' })).toBeVisible()
})
