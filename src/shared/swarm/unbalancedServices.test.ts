import { expect, test } from 'vitest'
import type { SwarmNode } from '../model/swarm/node.ts'
import type { Service } from '../model/swarm/service.ts'
import { sampleNode, sampleService, sampleTask } from '#testing/shared/samples.ts'
import type { Task } from '../model/swarm/task.ts'
import { unevenServices } from './unbalancedServices.ts'

const node = (hostname: string, overrides: Partial<SwarmNode> = {}): SwarmNode =>
  sampleNode({ id: hostname, hostname, ...overrides })
const service = (name: string, overrides: Partial<Service> = {}): Service =>
  sampleService({
    id: name,
    name,
    mode: { kind: 'replicated', replicas: 3 },
    running: 3,
    desired: 3,
    ...overrides,
  })
const tasksOn = (serviceId: string, ...nodes: readonly string[]): Task[] =>
  nodes.map((nodeId, index) => sampleTask({ id: `${serviceId}${index}`, serviceId, slot: index + 1, nodeId }))

const three = [node('node1'), node('node2'), node('node3')]
const findUneven = (services: readonly Service[], tasks: readonly Task[], nodes = three) =>
  unevenServices(nodes, services, tasks).map((each) => `${each.service.name} ${each.moves}`)

test.each([
  [['node1', 'node1', 'node1'], ['web 2']],
  [['node1', 'node1', 'node2'], ['web 1']],
  [['node1', 'node1', 'node2', 'node2'], ['web 1']],
  [['node1', 'node2'], []],
  [['node1', 'node2', 'node3', 'node3'], []],
  [['node1'], []],
])('tasks on %j are uneven by %j', (nodes, expected) => {
  expect(findUneven([service('web')], tasksOn('web', ...nodes))).toEqual(expected)
})

test('considers only eligible nodes', () => {
  const constrained = service('web', { constraints: ['node.hostname!=node3'] })
  expect(findUneven([constrained], tasksOn('web', 'node1', 'node2'))).toEqual([])
  const drained = [node('node1'), node('node2'), node('node3', { availability: 'drain' })]
  expect(findUneven([service('web')], tasksOn('web', 'node1', 'node1', 'node2', 'node2'), drained)).toEqual(
    [],
  )
})

test('ignores nodes without capacity or with an unsupported platform', () => {
  const needs = { ...service('web').needs, memoryBytes: 2 ** 30 }
  const pair = [node('node1'), node('node2', { memoryBytes: 2 ** 30 })]
  const unevenTasks = tasksOn('web', 'node1', 'node1', 'node1')
  expect(findUneven([service('web', { needs })], unevenTasks, pair)).toEqual(['web 1'])
  const other = service('db', { needs })
  expect(
    findUneven([service('web', { needs }), other], [...unevenTasks, ...tasksOn('db', 'node2')], pair),
  ).toEqual([])
  // Here too, node2 has no capacity left, because web's own task reserves all of the node's memory.
  expect(findUneven([service('web', { needs })], [...unevenTasks, ...tasksOn('web', 'node2')], pair)).toEqual(
    [],
  )
  const amd = service('web', { needs: { ...needs, platforms: ['linux/amd64'] } })
  expect(findUneven([amd], unevenTasks, [node('node1'), node('node2', { architecture: 'aarch64' })])).toEqual(
    [],
  )
})

test('skips a service with placement preferences', () => {
  const zoned = service('web', { spreadOver: ['node.labels.zone'] })
  expect(findUneven([zoned], tasksOn('web', 'node1', 'node1', 'node2'))).toEqual([])
})

test('skips global and updating services, and sorts the rest by number of moves', () => {
  const services = [
    service('few', { health: 'starting' }),
    service('many'),
    service('agent', { mode: { kind: 'global' } }),
    service('busy', { health: 'updating' }),
  ]
  const unevenTasks = ['few', 'agent', 'busy'].flatMap((name) => tasksOn(name, 'node1', 'node1', 'node2'))
  expect(findUneven(services, [...unevenTasks, ...tasksOn('many', 'node1', 'node1', 'node1')])).toEqual([
    'many 2',
    'few 1',
  ])
})
