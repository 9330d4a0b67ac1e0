import { expect, test } from 'vitest'
import { runToCompletion } from '#testing/runToCompletion.ts'
import { byId, manager, nodeOf, requirementsOf, serviceOf, taskOf } from '#testing/services/swarmFixtures.ts'
import { planDrain, RESTORE_LABEL } from '../nodes/index.ts'
import { assertDrainable, findQuorumProblem, selectNodes } from './updatePlan.ts'

const action = { kind: 'node.update' } as const
const managers = [manager('node1'), manager('node2'), manager('node3')]

test('a node with an unfinished update goes first, and blocks automation rules and updates that omit it', () => {
  const all = [
    ...managers,
    nodeOf('a'),
    nodeOf('b', { availability: 'drain', labels: { [RESTORE_LABEL]: 'active' } }),
  ]
  expect(selectNodes(all, action, false).map(({ hostname }) => hostname)).toEqual([
    'b',
    'node2',
    'node3',
    'node1',
    'a',
  ])
  expect(() => selectNodes(all, action, true)).toThrow('b has not finished')
  expect(() => selectNodes(all, { ...action, nodes: ['a'] }, false)).toThrow('b has not finished')
})

test('acceptQuorumLoss allows restarting a single manager, but not one of three if another is down', () => {
  const node = manager('node1')
  const accepted = { ...action, acceptQuorumLoss: true }
  expect(findQuorumProblem([node], node, action)).not.toBeNull()
  expect(findQuorumProblem([node], node, accepted)).toBeNull()
  expect(
    findQuorumProblem([node, manager('node2'), manager('node3', { state: 'down' })], node, accepted),
  ).toContain('only 1 of the 2')
})

function checkDrain(template: Record<string, unknown>, acceptDowntime = false) {
  const context = {
    node: manager('node1'),
    nodes: byId(managers),
    together: new Set<string>(),
    services: byId([serviceOf('db', requirementsOf(template))]),
    tasks: [taskOf('db.1', 'node1'), taskOf('db.2', 'node2')],
  }
  return () =>
    assertDrainable(context, runToCompletion(planDrain(context)).moves, { ...action, acceptDowntime })
}

test('refuses to move a replica with local data to the node of another replica', () => {
  const ContainerSpec = { Image: 'db', Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] }
  expect(checkDrain({ ContainerSpec }, true)).toThrow('leave its data behind')
  expect(checkDrain({ ContainerSpec, Placement: { MaxReplicas: 1 } })).not.toThrow()
})

test('requires acceptDowntime if a task fits on no other node', () => {
  const template = { Placement: { Constraints: ['node.hostname==node1'] } }
  expect(checkDrain(template)).toThrow('cannot move')
  expect(checkDrain(template, true)).not.toThrow()
})
