import { screen, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { beforeEach, expect, it } from 'vitest'
import type { ConnectionSummary } from '#shared/state/cluster.ts'
import type { SavedConnection } from '#api/clusterHooks.ts'
import { connection, reason } from '#testing/renderer/apiFixtures.ts'
import { accessibilityFindings, connected, renderCluster } from '#testing/renderer/renderCluster.tsx'
import { ClusterListPage } from './ClusterListPage.tsx'

const at = '2026-01-01T10:00:00.000Z'
const saved = (name: string, overrides: Partial<ConnectionSummary> = {}): SavedConnection => ({
  connection: connection({ id: name, name }),
  glance: {
    connectionId: name,
    link: connected,
    problem: null,
    overall: 'healthy',
    summary: null,
    worst: null,
    since: null,
    fullestDisk: null,
    figures: { nodes: 3, ready: 3, services: 2, running: 4, desired: 4, phases: {} },
    asOf: at,
    ...overrides,
  },
})
const degraded: Partial<ConnectionSummary> = { overall: 'degraded', worst: reason(), since: at }
const lost: Partial<ConnectionSummary> = {
  since: at,
  link: {
    state: 'failed',
    since: at,
    lastLiveAt: at,
    nextTryAt: at,
    error: {
      code: 'ssh.unreachable',
      message: 'The host is not responding.',
      hint: 'Check the address.',
      retryable: true,
    },
  },
}
const wrongPassword: Partial<ConnectionSummary> = {
  link: {
    state: 'failed',
    since: at,
    lastLiveAt: null,
    nextTryAt: null,
    error: { code: 'ssh.secretNeeded', message: 'A password is needed.', hint: '', retryable: false },
  },
}
const rows = () => screen.getAllByRole('row').slice(1)
const names = () => rows().map((row) => within(row).getAllByRole('link')[0]?.textContent)
const rowOf = (name: string) => screen.getByRole('row', { name: new RegExp(name) })

beforeEach(() => localStorage.clear())

it('sorts by severity, then by name', async () => {
  renderCluster(
    <ClusterListPage
      list={[
        saved('zeta'),
        saved('idle', { link: { state: 'idle' } }),
        saved('alpha'),
        saved('shop', degraded),
        saved('locked out', wrongPassword),
        saved('lyon', lost),
      ]}
    />,
  )
  expect(names()).toEqual(['lyon', 'locked out', 'shop', 'idle', 'alpha', 'zeta'])
  expect(screen.getByText('3 of 6 clusters need attention')).toBeVisible()
  expect(await accessibilityFindings()).toEqual([])
})

it('shows each problem with a link or button to fix it', async () => {
  const page = renderCluster(<ClusterListPage list={[saved('shop', degraded), saved('lyon', lost)]} />)
  expect(rowOf('shop')).toHaveTextContent('web runs 1 of 2 replicas.')
  expect(within(rowOf('shop')).getByRole('link', { name: 'Why?' })).toHaveAttribute(
    'href',
    '/c/shop/services/web',
  )
  await userEvent.click(within(rowOf('lyon')).getByRole('button', { name: 'Try now' }))
  expect(page.inputsOf('connections.connect')).toEqual([{ id: 'lyon' }])
})

it('does not move rows while the pointer is over the list', async () => {
  const before = [saved('alpha'), saved('beta'), saved('gamma')]
  const after = [saved('alpha'), saved('beta'), saved('gamma', degraded)]
  const page = renderCluster(<ClusterListPage list={before} />)
  await userEvent.hover(rowOf('alpha'))
  page.rerender(<ClusterListPage list={after} />)
  expect(names()).toEqual(['alpha', 'beta', 'gamma'])
  expect(rowOf('gamma')).toHaveTextContent('Degraded')
  expect(screen.queryByText(/web runs/)).toBeNull()
  await userEvent.unhover(rowOf('alpha'))
  expect(names()).toEqual(['gamma', 'alpha', 'beta'])
  expect(rowOf('gamma')).toHaveTextContent('web runs 1 of 2 replicas.')
})

it('connects all clusters, then prompts for each missing password in turn', async () => {
  const idle = ['a', 'b'].map((name) => saved(name, { link: { state: 'idle' } }))
  const refused = ['a', 'b'].map((name) => saved(name, wrongPassword))
  let release = (): void => {}
  const released = new Promise<void>((resolve) => (release = resolve))
  const page = renderCluster(<ClusterListPage list={idle} />, {
    answers: {
      'connections.watch': async function* () {
        yield idle
        await released
        yield refused
        await new Promise(() => {})
      },
      'connections.connectAll': async () => {
        release()
        await new Promise((resolve) => setTimeout(resolve, 50))
      },
    },
  })
  await userEvent.click(screen.getByRole('button', { name: 'Connect all' }))
  const first = await screen.findByRole('dialog', { name: 'Password for a' })
  await userEvent.click(within(first).getByRole('button', { name: 'Cancel' }))
  expect(await screen.findByRole('dialog', { name: 'Password for b' })).toBeVisible()
  page.rerender(<ClusterListPage list={refused} />)
  expect(screen.getByText('Connect all').closest('button')).toBeDisabled()
})

it('remembers the sort order', async () => {
  const list = [saved('beta'), saved('alpha', degraded), saved('gamma', lost)]
  const page = renderCluster(<ClusterListPage list={list} />)
  await userEvent.click(screen.getByRole('button', { name: 'Cluster' }))
  expect(names()).toEqual(['alpha', 'beta', 'gamma'])
  page.unmount()
  renderCluster(<ClusterListPage list={list} />)
  expect(names()).toEqual(['alpha', 'beta', 'gamma'])
})
