import { expect, test } from 'vitest'
import { demotionOf, guardQuorum, quorumOf, spare } from './quorum.ts'
import { manager, nodeOf } from '../../../testing/services/sceneFixture.ts'

const managers = (count: number, silent: readonly number[] = []) => [
  ...Array.from({ length: count }, (_, index) =>
    manager(`node${index + 1}`, silent.includes(index + 1) ? { state: 'down' } : {}),
  ),
  nodeOf('worker1'),
]
const refusal = (nodes: ReturnType<typeof managers>, id: string, force = false): string => {
  try {
    guardQuorum('Demoting it', demotionOf(nodes, id), force)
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
  expect(quorum).toEqual({ managers: count, answering: count, needed })
  expect(spare(quorum)).toBe(lost)
})

test('allows demoting one of three healthy managers, leaving no fault tolerance', () => {
  expect(refusal(managers(3), 'id-node3')).toBe('')
  expect(spare(demotionOf(managers(3), 'id-node3').after)).toBe(0)
})

test('with one of three managers down, allows demoting only that one unless forced', () => {
  expect(refusal(managers(3, [3]), 'id-node2')).toBe(
    'swarm.quorumAtRisk: Demoting it would break the quorum: 1 of the 2 remaining managers is available, but 2 are needed.',
  )
  expect(refusal(managers(3, [3]), 'id-node3')).toBe('')
  expect(refusal(managers(3, [3]), 'id-node2', true)).toBe('')
})

test('allows demoting one of two managers only if the other is available', () => {
  expect(refusal(managers(2), 'id-node2')).toBe('')
  expect(refusal(managers(2, [2]), 'id-node1')).toMatch(/^swarm.quorumAtRisk/)
})

test('refuses to demote the last manager, even with force', () => {
  expect(refusal(managers(1), 'id-node1', true)).toBe(
    'swarm.lastManager: Demoting it would leave the swarm without any manager.',
  )
})

test('does not count a manager that is reachable but not ready', () => {
  const lagging = [manager('node1'), manager('node2'), manager('node3', { state: 'unknown' })]
  expect(quorumOf(lagging).answering).toBe(2)
  expect(refusal(lagging, 'id-node2')).toMatch(/^swarm.quorumAtRisk/)
})

test('refuses a demotion while all states are unknown after a leader change', () => {
  const unsure = ['node1', 'node2', 'node3'].map((name) => manager(name, { state: 'unknown' }))
  expect(refusal(unsure, 'id-node2')).toMatch(/^swarm.quorumAtRisk/)
  expect(refusal(unsure, 'id-node2', true)).toBe('')
})

test('ignores workers', () => {
  expect(demotionOf(managers(1), 'id-worker1')).toMatchObject({ last: false, breaks: false })
})
