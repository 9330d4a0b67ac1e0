import { expect, test, vi } from 'vitest'
import type { Alert } from '../../../shared/model/alert.ts'
import type { HealthReason } from '../../../shared/model/cluster.ts'
import type { LinkState } from '../../../shared/model/connection.ts'
import { troubleSince } from './troubleSince.ts'

const now = '2026-01-01T12:00:00.000Z'
const before = '2026-01-01T09:00:00.000Z'
const link: LinkState = {
  state: 'connected',
  since: now,
  via: 'socket',
  latencyMs: 1,
  engineVersion: '28',
  apiVersion: '1.51',
}
const about = (kind: HealthReason['kind'], id: string): HealthReason => ({
  severity: 'degraded',
  kind,
  text: '',
  because: null,
  evidence: null,
  remedy: null,
  action: null,
  link: { kind: 'service', id, name: id },
})
const alert = (since: string): { alert: Alert; told: {} } => ({
  told: {},
  alert: {
    id: 1,
    connectionId: 'c1',
    ruleName: '',
    severity: 'degraded',
    text: '',
    because: null,
    remedy: null,
    link: null,
    since,
    endedAt: null,
    mutedUntil: null,
  },
})
const glance = (worst: HealthReason | null, part: { link?: LinkState } = {}) => ({
  connectionId: 'c1',
  link,
  problem: null,
  overall: null,
  summary: null,
  asOf: now,
  worst,
  ...part,
})

test('takes the start time from stored alerts, and queries them once per problem', () => {
  const lasting = vi.fn(() => new Map([['rule web crashLooping', { ...alert(before), key: '' }]]))
  const since = troubleSince({ lasting }, () => new Date(now))
  expect(since(glance(about('crashLooping', 'web')))).toBe(before)
  expect(since(glance(about('serviceDown', 'web')))).toBe(before)
  expect(lasting).toHaveBeenCalledTimes(1)
  expect(since(glance(about('serviceDown', 'db')))).toBe(now)
  expect(since(glance(null))).toBeNull()
})

test('an unreachable cluster is unhealthy since its last response', () => {
  const since = troubleSince({ lasting: () => new Map() })
  const error = { code: 'ssh.unreachable', message: '', hint: '', retryable: true } as const
  const failed: LinkState = { state: 'failed', since: now, lastLiveAt: before, nextTryAt: now, error }
  expect(since(glance(null, { link: failed }))).toBe(before)
  expect(since(glance(null, { link: { ...failed, lastLiveAt: null } }))).toBe(now)
  expect(since(glance(null, { link: { state: 'idle' } }))).toBeNull()
})
