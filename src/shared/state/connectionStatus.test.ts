import { expect, test } from 'vitest'
import type { AppErrorData } from '../errors.ts'
import type { ConnectionSummary } from './cluster.ts'
import type { LinkState } from '../model/connection.ts'
import { getClusterStatus, formatStatusCounts } from './connectionStatus.ts'

const at = '2026-01-01T10:00:00.000Z'
const connected: LinkState = {
  state: 'connected',
  since: at,
  via: 'socket',
  latencyMs: 1,
  engineVersion: '28',
  apiVersion: '1.51',
}
const error = (code: AppErrorData['code']): AppErrorData => ({
  code,
  message: '',
  hint: '',
  retryable: false,
})
const failed = (code: AppErrorData['code'], nextTryAt: string | null = null): LinkState => ({
  state: 'failed',
  since: at,
  lastLiveAt: null,
  nextTryAt,
  error: error(code),
})
const summary = (overrides: Partial<ConnectionSummary>): ConnectionSummary => ({
  connectionId: 'c1',
  link: connected,
  problem: null,
  overall: 'healthy',
  summary: null,
  worst: null,
  since: null,
  fullestDisk: null,
  figures: null,
  asOf: at,
  ...overrides,
})

test('an unreachable cluster is not shown as healthy, even if it was healthy when last seen', () => {
  expect(getClusterStatus(summary({ link: failed('ssh.unreachable', at) }))).toEqual({
    status: 'bad',
    word: 'Unreachable',
  })
})

test('an unknown host key needs user input, and a changed host key is a failure', () => {
  expect(getClusterStatus(summary({ link: failed('ssh.hostKeyUnknown') })).status).toBe('warn')
  expect(getClusterStatus(summary({ link: failed('ssh.hostKeyChanged') }))).toEqual({
    status: 'bad',
    word: 'Failed',
  })
})

test('an engine without a swarm is neither healthy nor failed', () => {
  expect(getClusterStatus(summary({ overall: null, problem: error('swarm.none') }))).toEqual({
    status: 'idle',
    word: 'Not in a swarm',
  })
  expect(getClusterStatus(summary({ overall: null, problem: error('swarm.notManager') })).status).toBe('idle')
})

test('a locked manager has the status "hold", and a lost quorum is an error', () => {
  expect(getClusterStatus(summary({ overall: null, problem: error('swarm.locked') }))).toEqual({
    status: 'hold',
    word: 'Locked',
  })
  expect(getClusterStatus(summary({ overall: null, problem: error('swarm.noQuorum') }))).toEqual({
    status: 'bad',
    word: 'No quorum',
  })
})

test('summarizes all connections in one line', () => {
  expect(
    formatStatusCounts([
      summary({}),
      summary({}),
      summary({ overall: 'degraded' }),
      summary({ link: failed('ssh.unreachable', at) }),
      summary({ link: failed('ssh.secretNeeded') }),
      summary({ link: failed('ssh.authFailed') }),
      summary({ link: { state: 'idle' } }),
    ]),
  ).toBe('2 healthy, 1 degraded, 1 waiting for you, 1 failed, 1 unreachable, 1 not connected')
  expect(formatStatusCounts([])).toBe('')
})
