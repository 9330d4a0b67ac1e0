import { describe, expect, test } from 'vitest'
import type { ClusterChange } from '#shared/state/cluster.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { allTasks, applyClusterChanges, emptySnapshot } from './applyClusterChanges.ts'
import { change, node, service, task } from '#testing/renderer/apiFixtures.ts'

const apply = (...changes: ClusterChange[]) => applyClusterChanges(emptySnapshot, changes)

const first = change({
  reset: true,
  synced: true,
  asOf: '2026-01-01T10:00:00.000Z',
  nodes: [node({ id: 'n10', hostname: 'node10' }), node({ id: 'n2', hostname: 'node2' })],
  services: [service({ id: 's1', name: 'web', version: 5 })],
  tasks: [
    task({ id: 't1', serviceId: 's1', nodeId: 'n2', name: 'web.1' }),
    task({ id: 't2', serviceId: 's1', nodeId: 'n10', name: 'web.2' }),
  ],
})

const ids = (tasks: readonly Task[] | undefined) => tasks?.map((each) => each.id)

describe('applyChanges', () => {
  test('sorts names naturally: node2 before node10', () => {
    expect(apply(first).shown.nodes.map((each) => each.hostname)).toEqual(['node2', 'node10'])
  })

  test('groups tasks by service and by node', () => {
    const { shown } = apply(first)
    expect(ids(shown.tasksByService.get('s1'))).toEqual(['t1', 't2'])
    expect(ids(shown.tasksByNode.get('n10'))).toEqual(['t2'])
  })

  test('ignores an object that is older than the known version', () => {
    const { shown } = apply(first, change({ services: [service({ id: 's1', name: 'old', version: 4 })] }))
    expect(shown.servicesById.get('s1')?.name).toBe('web')
  })

  test('accepts the same version again, because running counts change without a new version', () => {
    const { shown } = apply(
      first,
      change({ services: [service({ id: 's1', name: 'web', version: 5, running: 1 })] }),
    )
    expect(shown.servicesById.get('s1')?.running).toBe(1)
  })

  test('moves a task from one node to another and rebuilds no other group', () => {
    const before = apply(first)
    const after = applyClusterChanges(before, [
      change({ tasks: [task({ id: 't3', serviceId: 's2', nodeId: 'n2' })], removed: { tasks: ['t1'] } }),
    ])
    expect(ids(after.shown.tasksByNode.get('n2'))).toEqual(['t3'])
    expect(after.shown.tasksByNode.get('n10')).toBe(before.shown.tasksByNode.get('n10'))
    expect(ids(after.shown.tasksByService.get('s1'))).toEqual(['t2'])
  })

  test('gives the same result for batched and individual changes', () => {
    const changes = [
      first,
      change({ synced: true, tasks: [task({ id: 't3', serviceId: 's1', nodeId: 'n2', name: 'web.0' })] }),
      change({ synced: true, asOf: null, services: [service({ id: 's1', name: 'old', version: 4 })] }),
      change({ synced: true, removed: { tasks: ['t1'] } }),
    ]
    const together = apply(...changes)
    expect(together).toEqual(
      changes.reduce((state, part) => applyClusterChanges(state, [part]), emptySnapshot),
    )
    expect(ids(together.shown.tasksByService.get('s1'))).toEqual(['t3', 't2'])
  })

  test('moves a pending task to its node and ignores a stale update', () => {
    const waiting = task({ id: 't3', serviceId: 's1', nodeId: null, version: 1 })
    const before = apply(first, change({ tasks: [waiting] }))
    const placed = applyClusterChanges(before, [
      change({ tasks: [{ ...waiting, nodeId: 'n10', version: 2 }] }),
    ])
    expect([...placed.shown.tasksByNode.keys()]).toEqual(['n2', 'n10'])
    expect(ids(placed.shown.tasksByNode.get('n10'))).toContain('t3')
    const late = applyClusterChanges(placed, [change({ tasks: [waiting] })])
    expect(late.shown.tasksByService).toBe(placed.shown.tasksByService)
  })

  test('drops a group with its last task', () => {
    const after = apply(first, change({ removed: { tasks: ['t2'] } }))
    expect(after.shown.tasksByNode.has('n10')).toBe(false)
  })

  test('preserves the identity of unchanged lists', () => {
    const before = apply(first)
    const after = applyClusterChanges(before, [change({ asOf: '2026-01-01T10:00:05.000Z' })])
    expect(after.shown.services).toBe(before.shown.services)
    expect(after.shown.tasksByNode).toBe(before.shown.tasksByNode)
    expect(after.asOf).toBe('2026-01-01T10:00:05.000Z')
  })

  test('keeps the old snapshot and its time after a reset until the new one is complete', () => {
    const before = apply(first)
    const filling = applyClusterChanges(before, [
      change({ reset: true, synced: false, nodes: [node({ id: 'n2', hostname: 'node2' })] }),
    ])
    expect(filling.shown).toBe(before.shown)
    expect(filling.asOf).toBe('2026-01-01T10:00:00.000Z')
    const complete = applyClusterChanges(filling, [
      change({
        synced: true,
        asOf: '2026-01-01T10:01:00.000Z',
        services: [service({ id: 's9', name: 'new' })],
      }),
    ])
    expect(complete.next).toBeNull()
    expect(complete.shown.nodes.map((each) => each.id)).toEqual(['n2'])
    expect(complete.shown.services.map((each) => each.id)).toEqual(['s9'])
    expect(complete.shown.tasksByService.size).toBe(0)
  })

  test('shows partial data if there is no earlier snapshot', () => {
    const filling = apply(change({ reset: true, synced: false, nodes: [node({ id: 'n2' })] }))
    expect(filling.synced).toBe(false)
    expect(filling.shown.nodes).toHaveLength(1)
  })

  test('keeps the early service list until the snapshot is complete', () => {
    const [web, api] = [service({ id: 's1', name: 'web' }), service({ id: 's2', name: 'api' })]
    const ahead = apply(change({ reset: true, synced: false, services: [web, api] }))
    const loading = applyClusterChanges(ahead, [change({ reset: true, synced: false, services: [web] })])
    expect(loading.shown.services).toEqual([api, web])
    const rest = change({ synced: true, services: [api], tasks: [task({ id: 't1' })] })
    const { services, tasksByService } = applyClusterChanges(loading, [rest]).shown
    expect([services, ids([...allTasks(tasksByService)])]).toEqual([[api, web], ['t1']])
  })

  test('keeps a problem until a change clears it', () => {
    const problem = { code: 'swarm.none', message: 'm', hint: 'h', retryable: false } as const
    const bad = apply(change({ reset: true, problem }))
    expect(applyClusterChanges(bad, [change({})]).problem).toEqual(problem)
    expect(applyClusterChanges(bad, [change({ problem: null })]).problem).toBeNull()
  })
})
