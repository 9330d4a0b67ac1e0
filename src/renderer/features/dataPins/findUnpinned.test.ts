import { expect, test } from 'vitest'
import { TEMPORARY_LABEL, type Service } from '#shared/model/swarm/service.ts'
import { service, task, node } from '#testing/renderer/apiFixtures.ts'
import { stub } from '#testing/stub.ts'
import { findUnpinned } from './findUnpinned.ts'

const db = service({
  name: 'db',
  mode: { kind: 'replicated', replicas: 1 },
  data: { written: ['data'], localVolumes: ['data'], hostPaths: [] },
})
const find = (overrides: Partial<Service>) =>
  findUnpinned({
    services: [{ ...db, ...overrides }],
    nodesById: new Map(),
    tasksByService: new Map([[db.id, [task({ phase: 'failed', nodeId: 'n1' }), task({ nodeId: 'n2' })]]]),
  })

test('lists a service with the node of its running task', () => {
  expect(find({})).toEqual([{ service: 'db', node: 'n2' }])
})

test.each<[string, Partial<Service>]>([
  ['a pinned service', { constraints: ['node.hostname==node2'] }],
  ['a service that left its data', { withoutData: [{ task: 't', node: 'n1', empty: true }] }],
  ['a paused update', { update: { ...db.update, state: 'paused' } }],
  ['a cache', stub({ database: { kind: 'redis', mount: null, hiddenMount: null } })],
  ['a helper', { labels: { [TEMPORARY_LABEL]: 'true' } }],
  ['a service without a running task', { id: 'other' }],
])('leaves out %s', (_, overrides) => {
  expect(find(overrides)).toEqual([])
})

test.each([
  ['worker', false, 0],
  ['worker', true, 1],
  ['manager', false, 1],
] as const)(
  'a service for managers, with a %s as the other node (adding a node: %s), needs %i pins',
  (role, isAdding, count) => {
    const cluster = {
      services: [{ ...db, constraints: ['node.role == manager'] }],
      nodesById: new Map([
        ['n1', node({ role: 'manager' })],
        ['n2', node({ role })],
      ]),
      tasksByService: new Map([[db.id, [task({ nodeId: 'n1' })]]]),
    }
    expect(findUnpinned(cluster, isAdding)).toHaveLength(count)
  },
)
