import { expect, test } from 'vitest'
import type { SinglePoint } from '../../../shared/state/nodeFailure.ts'
import { toSinglePointRows } from './singlePointOfFailureRows.ts'

const point = (name: string, kind: 'oneReplica' | 'volume', remedy: string): SinglePoint => ({
  service: { id: name, name },
  nodes: [{ id: 'n1', name: 'node1' }],
  outcome: 'interrupted',
  text: `${name} runs on node1 only`,
  effect: 'If node1 fails, it is down.',
  causes: [{ kind, text: '', remedy, action: null }],
})

test('groups single-replica services into one row until the list is expanded', () => {
  const points = [
    point('db', 'volume', 'Use a share.'),
    ...['a', 'b', 'c', 'd', 'e', 'f'].map((name) => point(name, 'oneReplica', 'Run 2 replicas.')),
  ]
  const rows = toSinglePointRows(points, false)
  expect(rows.map(({ tone, text }) => [tone, text])).toEqual([
    ['warn', 'db runs on node1 only'],
    ['idle', '6 services have only one replica each'],
  ])
  expect(rows[1]?.detail).toMatch(/^a, b, c, d and 2 more\. /)
  expect(toSinglePointRows(points, true)).toHaveLength(7)
  expect(toSinglePointRows(points.slice(0, 3), false)).toHaveLength(3)
})
