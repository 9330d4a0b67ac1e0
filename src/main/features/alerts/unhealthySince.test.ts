import { expect, test, vi } from 'vitest'
import type { Alert } from '#shared/state/alert.ts'
import type { HealthReason } from '#shared/state/cluster.ts'
import type { LinkState } from '#shared/model/connection.ts'
import { trackUnhealthySince } from './unhealthySince.ts'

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
const reason = (kind: HealthReason['kind'], id: string): HealthReason => ({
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
    ruleId: '',
    key: '',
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
const summary = (worst: HealthReason | null, overrides: { link?: LinkState } = {}) => ({
  connectionId: 'c1',
  link,
  problem: null,
  overall: null,
  summary: null,
  asOf: now,
  worst,
  ...overrides,
})

test('takes the start time from stored alerts, and queries them once per problem', () => {
  const listFiring = vi.fn(() => new Map([['rule web crashLooping', { ...alert(before), key: '' }]]))
  const since = trackUnhealthySince({ listFiring }, () => new Date(now))
  expect(since(summary(reason('crashLooping', 'web')))).toBe(before)
  expect(since(summary(reason('serviceDown', 'web')))).toBe(before)
  expect(listFiring).toHaveBeenCalledTimes(1)
  expect(since(summary(reason('serviceDown', 'db')))).toBe(now)
  expect(since(summary(null))).toBeNull()
})

test('an unreachable cluster is unhealthy since its last response', () => {
  const since = trackUnhealthySince({ listFiring: () => new Map() })
  const error = { code: 'ssh.unreachable', message: '', hint: '', retryable: true } as const
  const failed: LinkState = { state: 'failed', since: now, lastLiveAt: before, nextTryAt: now, error }
  expect(since(summary(null, { link: failed }))).toBe(before)
  expect(since(summary(null, { link: { ...failed, lastLiveAt: null } }))).toBe(now)
  expect(since(summary(null, { link: { state: 'idle' } }))).toBeNull()
})
