// What a demotion leaves of the quorum.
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
])('%i managers need %i, so %i may be lost', (count, needed, lost) => {
  const quorum = quorumOf(managers(count))
  expect(quorum).toEqual({ managers: count, answering: count, needed })
  expect(spare(quorum)).toBe(lost)
})

test('one of three that all answer may go, and the two that stay are both needed', () => {
  expect(refusal(managers(3), 'id-node3')).toBe('')
  expect(spare(demotionOf(managers(3), 'id-node3').after)).toBe(0)
})

test('while one of three is away, another may not go, but the one that is away may', () => {
  expect(refusal(managers(3, [3]), 'id-node2')).toBe(
    'swarm.quorumAtRisk: Demoting it would break the quorum: of the 2 managers that stay 1 answers, and 2 are needed.',
  )
  expect(refusal(managers(3, [3]), 'id-node3')).toBe('')
  expect(refusal(managers(3, [3]), 'id-node2', true)).toBe('')
})

test('one of two goes where the other answers, and the one that is away never goes by itself', () => {
  expect(refusal(managers(2), 'id-node2')).toBe('')
  expect(refusal(managers(2, [2]), 'id-node1')).toMatch(/^swarm.quorumAtRisk/)
})

test('the last one stays, whatever is asked', () => {
  expect(refusal(managers(1), 'id-node1', true)).toBe(
    'swarm.lastManager: Demoting it would leave the swarm without any manager.',
  )
})

test('a manager whose machine is no longer ready does not count, though it is still called reachable', () => {
  const lagging = [manager('node1'), manager('node2'), manager('node3', { state: 'unknown' })]
  expect(quorumOf(lagging).answering).toBe(2)
  expect(refusal(lagging, 'id-node2')).toMatch(/^swarm.quorumAtRisk/)
})

test('while nobody has reported since the lead moved, none may go: which of them still lives is not known', () => {
  const unsure = ['node1', 'node2', 'node3'].map((name) => manager(name, { state: 'unknown' }))
  expect(refusal(unsure, 'id-node2')).toMatch(/^swarm.quorumAtRisk/)
  expect(refusal(unsure, 'id-node2', true)).toBe('')
})

test('a worker counts for nothing', () => {
  expect(demotionOf(managers(1), 'id-worker1')).toMatchObject({ last: false, breaks: false })
})
