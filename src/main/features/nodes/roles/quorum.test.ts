import { expect, test } from 'vitest'
import { simulateDemotion, guardQuorum, quorumOf, faultToleranceOf } from './quorum.ts'
import { manager, nodeOf } from '#testing/services/swarmFixtures.ts'

const managers = (count: number, down: readonly number[] = []) => [
  ...Array.from({ length: count }, (_, index) =>
    manager(`node${index + 1}`, down.includes(index + 1) ? { state: 'down' } : {}),
  ),
  nodeOf('worker1'),
]
const demotionError = (nodes: ReturnType<typeof managers>, id: string, force = false): string => {
  try {
    guardQuorum('Demoting it', simulateDemotion(nodes, id), force)
    return ''
  } catch (error) {
    return error instanceof Error && 'code' in error ? `${String(error.code)}: ${error.message}` : 'other'
  }
}

test.each([
  [1, 1, 0],
  [2, 2, 0],
  [3, 2, 1],
  [4, 3, 1],
  [5, 3, 2],
])('%i managers need a quorum of %i and tolerate %i failures', (count, needed, lost) => {
  const quorum = quorumOf(managers(count))
  expect(quorum).toEqual({ managers: count, reachable: count, needed })
  expect(faultToleranceOf(quorum)).toBe(lost)
})

test('allows demoting one of three healthy managers, leaving no fault tolerance', () => {
  expect(demotionError(managers(3), 'id-node3')).toBe('')
  expect(faultToleranceOf(simulateDemotion(managers(3), 'id-node3').after)).toBe(0)
})

test('with one of three managers down, allows demoting only that one unless forced', () => {
  expect(demotionError(managers(3, [3]), 'id-node2')).toBe(
    'swarm.quorumAtRisk: Demoting it would break the quorum: 1 of the 2 remaining managers is available, but 2 are needed.',
  )
  expect(demotionError(managers(3, [3]), 'id-node3')).toBe('')
  expect(demotionError(managers(3, [3]), 'id-node2', true)).toBe('')
})

test('allows demoting one of two managers only if the other is available', () => {
  expect(demotionError(managers(2), 'id-node2')).toBe('')
  expect(demotionError(managers(2, [2]), 'id-node1')).toMatch(/^swarm.quorumAtRisk/)
})

test('refuses to demote the last manager, even with force', () => {
  expect(demotionError(managers(1), 'id-node1', true)).toBe(
    'swarm.lastManager: Demoting it would leave the swarm without any manager.',
  )
})

test('does not count a manager that is reachable but not ready', () => {
  const lagging = [manager('node1'), manager('node2'), manager('node3', { state: 'unknown' })]
  expect(quorumOf(lagging).reachable).toBe(2)
  expect(demotionError(lagging, 'id-node2')).toMatch(/^swarm.quorumAtRisk/)
})

test('refuses a demotion while all states are unknown after a leader change', () => {
  const unknownNodes = ['node1', 'node2', 'node3'].map((name) => manager(name, { state: 'unknown' }))
  expect(demotionError(unknownNodes, 'id-node2')).toMatch(/^swarm.quorumAtRisk/)
  expect(demotionError(unknownNodes, 'id-node2', true)).toBe('')
})

test('ignores workers', () => {
  expect(simulateDemotion(managers(1), 'id-worker1')).toMatchObject({
    isLastManager: false,
    breaksQuorum: false,
  })
})
