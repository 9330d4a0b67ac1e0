import { describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { connection } from '#testing/renderer/apiFixtures.ts'
import { getBlockedReason } from './useDisabledReason.ts'

const at = '2026-01-01T10:00:00.000Z'
const connected = {
  state: 'connected',
  since: at,
  via: 'socket',
  latencyMs: 1,
  engineVersion: '28.5.2',
  apiVersion: '1.51',
} as const

describe('the reason why changes are blocked', () => {
  it('is null for a connected cluster', () => {
    expect(getBlockedReason({ connection: connection(), link: connected, problem: null })).toBeNull()
  })
  it('is the read-only setting, regardless of the connection state', () => {
    expect(
      getBlockedReason({ connection: connection({ readOnly: true }), link: connected, problem: null }),
    ).toBe('This connection is read-only')
  })
  it('names the required role if the token lacks it', () => {
    const cluster = { connection: connection({ role: 'operator' }), link: connected, problem: null }
    expect(getBlockedReason(cluster)).toBeNull()
    expect(getBlockedReason(cluster, 'admin')).toBe('This requires the Admin role')
  })
  it('is the connection state while disconnected', () => {
    expect(getBlockedReason({ connection: connection(), link: { state: 'idle' }, problem: null })).toBe(
      'Not connected',
    )
  })
  it('is the message of a swarm error', () => {
    const problem = new AppError('swarm.noQuorum', '1 of 3 managers is reachable.').toData()
    expect(getBlockedReason({ connection: connection(), link: connected, problem })).toBe(
      '1 of 3 managers is reachable.',
    )
  })
})
