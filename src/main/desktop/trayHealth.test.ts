import { expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { ConnectionSummary } from '#shared/state/cluster.ts'
import type { LinkState } from '#shared/model/connection.ts'
import { countProblems, summarizeHealth } from './trayHealth.ts'

const since = '2026-01-01T10:00:00.000Z'
const links = {
  connected: {
    state: 'connected',
    since,
    via: 'socket',
    latencyMs: 1,
    engineVersion: '28',
    apiVersion: '1.51',
  },
  connecting: { state: 'connecting', since, step: '' },
  idle: { state: 'idle' },
  failed: {
    state: 'failed',
    since,
    lastLiveAt: null,
    nextTryAt: since,
    error: new AppError('ssh.unreachable', '').toData(),
  },
} satisfies Record<string, LinkState>

const cluster = (name: string, overall: ConnectionSummary['overall'], link: LinkState = links.connected) => ({
  connection: { id: name, name, demo: name === 'demo' },
  glance: {
    connectionId: name,
    link,
    overall,
    problem: null,
    summary: null,
    worst: null,
    since: null,
    fullestDisk: null,
    figures: null,
    asOf: null,
  },
})

it('shows the worst cluster, and lists it first', () => {
  const summary = summarizeHealth([
    cluster('a', 'healthy'),
    cluster('b', 'critical'),
    cluster('c', 'degraded'),
  ])
  expect(summary).toMatchObject({ worst: 'critical', headline: 'b: Critical' })
  expect(summary.clusters.map(({ id }) => id)).toEqual(['b', 'c', 'a'])
})

it('does not show a cluster as healthy if its state is unknown', () => {
  const healthy = cluster('a', 'healthy')
  expect(summarizeHealth([healthy, cluster('b', 'healthy', links.failed)]).worst).toBe('critical')
  expect(summarizeHealth([healthy, cluster('b', null, links.connecting)]).worst).toBe('unknown')
  expect(summarizeHealth([])).toMatchObject({ worst: 'unknown', headline: 'No clusters' })
})

it('does not show a cluster as failing while this computer is offline', () => {
  const link = { ...links.failed, error: { ...links.failed.error, details: { offline: true } } }
  expect(summarizeHealth([cluster('local', 'healthy'), cluster('remote', 'healthy', link)]).worst).toBe(
    'unknown',
  )
})

it('ignores the demo and disconnected clusters, unless there are no other clusters', () => {
  const others = [cluster('demo', 'degraded'), cluster('old', null, links.idle)]
  expect(summarizeHealth([...others, cluster('a', 'healthy'), cluster('b', 'healthy')])).toMatchObject({
    worst: 'healthy',
    headline: '2 clusters are healthy',
  })
  expect(summarizeHealth(others).worst).toBe('degraded')
})

it('shows the number of problems, and adds up the real clusters for the app’s icon', () => {
  const { connection, glance } = cluster('prod', 'degraded')
  const prod = { connection, glance: { ...glance, problemCount: 2 } }
  const demo = { ...prod, connection: { ...connection, demo: true } }
  expect(summarizeHealth([prod]).headline).toBe('prod: 2 problems')
  expect(countProblems([prod, demo, cluster('lost', null, links.failed)])).toBe(3)
})
