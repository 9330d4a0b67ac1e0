import { expect, test } from 'vitest'
import type { TaskCounters } from './counters.ts'
import { NodeTaskMetrics } from './taskMetrics.ts'

const task = (taskId: string, serviceId: string, overrides: Partial<TaskCounters> = {}): TaskCounters => ({
  taskId,
  serviceId,
  clock: 0,
  cpuSeconds: 0,
  throttled: { used: 0, of: 0 },
  memoryUsed: 100,
  memoryLimit: 500,
  oomKills: 0,
  diskRead: 0,
  diskWritten: 0,
  networkReceived: 0,
  networkSent: 0,
  ...overrides,
})
const before = [task('a', 'web'), task('b', 'web', { diskRead: 900 })]
const busy = { clock: 10, cpuSeconds: 5, throttled: { used: 1, of: 4 } }
const bytes = { diskRead: 10, diskWritten: 20, networkReceived: 30, networkSent: 40 }
const now = new NodeTaskMetrics('n1')
  .update(before)
  .update([
    task('new', 'db', { ...busy, memoryLimit: null }),
    task('b', 'web', { ...busy, ...bytes, throttled: { used: 3, of: 4 } }),
    task('a', 'web', { ...busy, ...bytes, oomKills: 2 }),
  ])

test('computes rates per task in any task order, and omits rates for new tasks and reset counters', () => {
  const [fresh, b, a] = now
  expect(a).toEqual({
    taskId: 'a',
    serviceId: 'web',
    nodeId: 'n1',
    cpuPercent: 50,
    throttledPercent: 25,
    memoryUsed: 100,
    memoryLimit: 500,
    diskRead: 1,
    diskWrite: 2,
    networkIn: 3,
    networkOut: 4,
    oomKills: 2,
  })
  expect(b).toMatchObject({ diskRead: null, diskWrite: 2 })
  expect(fresh).toMatchObject({ cpuPercent: null, throttledPercent: null, networkIn: null, memoryUsed: 100 })
  expect(now.ofService('web')).toEqual([b, a])
})

test('sums the tasks of a service, and reports a limit only if every task has one', () => {
  const other = new NodeTaskMetrics('n2').update([
    ...Array.from({ length: 40 }, (_, at) => task(`d${at}`, 'removed')),
    task('c', 'db'),
  ])
  const running = new Map(Object.entries({ web: 3, db: 2, idle: 0 }))
  expect(NodeTaskMetrics.byService([now, other], running)).toMatchObject([
    { serviceId: 'web', cpuPercent: 100, throttledPercent: 50, memoryLimit: 1000, diskRead: 1, running: 3 },
    { serviceId: 'db', cpuPercent: null, memoryUsed: 200, memoryLimit: null, measured: 2 },
    { serviceId: 'idle', memoryUsed: null, memoryLimit: null, measured: 0 },
  ])
})
