import { afterEach, expect, it, vi } from 'vitest'
import type { SwarmMembership } from '../../core/docker/swarmMembership.ts'
import { createRejoinCheck } from './restartChecks.ts'

afterEach(() => void vi.useRealTimers())

const membership = (manager: boolean, state: SwarmMembership['state'] = 'active'): SwarmMembership => ({
  name: 'node1',
  engineId: 'engine1',
  state,
  nodeId: 'n1',
  nodeAddress: '10.0.0.1',
  manager,
  swarmId: null,
  swarmLabels: {},
  error: '',
  managers: [],
})

it('accepts a manager immediately, and a worker only after its role has stopped changing', () => {
  vi.useFakeTimers()
  const isBack = createRejoinCheck()
  expect(isBack(membership(false))).toBe(false)
  expect(isBack(membership(true))).toBe(true)
  const demoted = createRejoinCheck()
  expect([demoted(membership(false, 'pending')), demoted(membership(false))]).toEqual([false, false])
  vi.advanceTimersByTime(11_000)
  expect(demoted(membership(false))).toBe(true)
})
