import { afterEach, expect, it, vi } from 'vitest'
import type { Standing } from '../../core/docker/membership.ts'
import { leadsOrDemoted } from './engineBack.ts'

afterEach(() => void vi.useRealTimers())

const standing = (manager: boolean, state: Standing['state'] = 'active'): Standing => ({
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

it('accepts a manager immediately, and a worker only after its role has settled', () => {
  vi.useFakeTimers()
  const isBack = leadsOrDemoted()
  expect(isBack(standing(false))).toBe(false)
  expect(isBack(standing(true))).toBe(true)
  const demoted = leadsOrDemoted()
  expect([demoted(standing(false, 'pending')), demoted(standing(false))]).toEqual([false, false])
  vi.advanceTimersByTime(11_000)
  expect(demoted(standing(false))).toBe(true)
})
