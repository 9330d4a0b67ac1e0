import { act, screen } from '@testing-library/react'
import { expect, it, vi } from 'vitest'
import { emptySnapshot } from '../../api/applyClusterChanges.ts'
import type { ClusterSnapshot } from '../../api/clusterHooks.ts'
import { connection, health, reason } from '../../../testing/renderer/apiFixtures.ts'
import { renderPage } from '../../../testing/renderer/renderPage.tsx'
import { HealthHeading } from './HealthHeading.tsx'

const state = (overrides: Partial<ClusterSnapshot>): ClusterSnapshot => ({
  ...emptySnapshot.shown,
  connection: connection(),
  link: { state: 'idle' },
  synced: true,
  live: true,
  asOf: null,
  problem: null,
  ...overrides,
})
const degraded = ['web', 'api', 'db', 'cache'].map((name) =>
  reason({ text: `${name} runs 1 of 2 replicas`, link: { kind: 'service', id: name, name } }),
)

it('shows the timestamp of stale data', () => {
  const asOf = '2026-01-31T10:00:00.000Z'
  renderPage(<HealthHeading state={state({ live: false, asOf, health: health({ reasons: [] }) })} />)
  expect(screen.getByRole('heading').textContent).toMatch(/^As of /)
})

it('updates immediately if health gets worse, and keeps that headline for five seconds', () => {
  vi.useFakeTimers()
  try {
    const heading = (overrides: Parameters<typeof health>[0]) => (
      <HealthHeading state={state({ health: health(overrides) })} />
    )
    const isHealthy = () => !screen.getByRole('heading').textContent.includes('degraded')
    const page = renderPage(heading({}))
    page.rerender(heading({ overall: 'degraded', reasons: degraded }))
    act(() => void vi.advanceTimersByTime(0))
    expect(isHealthy()).toBe(false)
    page.rerender(heading({}))
    act(() => void vi.advanceTimersByTime(4_900))
    expect(isHealthy()).toBe(false)
    act(() => void vi.advanceTimersByTime(200))
    expect(isHealthy()).toBe(true)
  } finally {
    vi.useRealTimers()
  }
})
