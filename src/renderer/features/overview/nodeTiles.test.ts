import { expect, test } from 'vitest'
import { applyClusterChanges, emptySnapshot } from '#api/applyClusterChanges.ts'
import { change, node, task } from '#testing/renderer/apiFixtures.ts'
import { nodeTiles } from './nodeTiles.ts'

const leader = { leader: true, reachability: 'reachable' as const, address: '' }
const objects = (overrides: Parameters<typeof change>[0]) =>
  applyClusterChanges(emptySnapshot, [change({ reset: true, ...overrides })]).shown
const names = (overrides: Parameters<typeof change>[0], max: number) =>
  nodeTiles(objects(overrides), max).tiles.map((tile) => tile.node.hostname)

const nodes = [
  node({ id: 'a', hostname: 'node10' }),
  node({ id: 'b', hostname: 'node9' }),
  node({ id: 'c', hostname: 'node11', manager: leader }),
  node({ id: 'd', hostname: 'node12', state: 'down' }),
]

test('sorts managers first, then by name in natural order', () => {
  expect(names({ nodes }, 10)).toEqual(['node11', 'node9', 'node10', 'node12'])
})

test('if the map is truncated, down nodes come before healthy nodes', () => {
  expect(names({ nodes }, 2)).toEqual(['node12', 'node11'])
  expect(nodeTiles(objects({ nodes }), 2)).toMatchObject({ hidden: 2, hiddenUnhealthy: 0 })
  const down = nodes.map((each) => ({ ...each, state: 'down' as const }))
  expect(nodeTiles(objects({ nodes: down }), 2)).toMatchObject({ hidden: 2, hiddenUnhealthy: 2 })
})

test('a ready node with a problem stays visible', () => {
  const { tiles } = nodeTiles(objects({ nodes }), 2, new Map([['node a', 'degraded']]))
  expect(tiles.map((tile) => tile.node.id)).toEqual(['d', 'a'])
})

test('omits finished tasks', () => {
  const tasks = [
    task({ id: 't1', nodeId: 'a' }),
    task({ id: 't2', nodeId: 'a', phase: 'complete' }),
    task({ id: 't3', nodeId: 'a', phase: 'ended' }),
  ]
  const tile = nodeTiles(objects({ nodes, tasks }), 10).tiles.find((each) => each.node.id === 'a')
  expect(tile?.tasks.map((each) => each.id)).toEqual(['t1'])
})
