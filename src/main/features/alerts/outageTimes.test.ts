import { afterEach, beforeEach, expect, test } from 'vitest'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import {
  closeAlerts,
  cluster,
  MINUTE_MS,
  nodes,
  openAlerts,
  setClusters,
  setNodesDown,
  startWithChannel,
} from '#testing/alerts/alertsFixture.ts'
import { sampleService, sampleTask } from '#testing/state/samples.ts'

beforeEach(openAlerts)
afterEach(closeAlerts)

const ago = (minutes: number): string => new Date(Date.now() - minutes * MINUTE_MS).toISOString()
const setWeb = (fields: Partial<Service>, tasks: Task[] = []): void =>
  setClusters(
    cluster('a', 'prod', {
      nodes: nodes([]),
      services: [sampleService({ id: 'web', name: 'web', ...fields })],
      tasks,
    }),
  )
const down = { health: 'degraded', running: 0, overdue: 1 } as const
const crashed = () => ({ ...down, notRunningSince: ago(3), crashDowntime: { pastMs: 0, endedAt: null } })

test('“It lasted” includes the time before the alert, but not the wait for its end', async () => {
  const { wait, channel } = await startWithChannel()
  const notRunningSince = ago(3)
  setWeb({ ...down, notRunningSince })
  await wait(2)
  setWeb({ ...down, notRunningSince, reason: { plain: 'Another cause', engine: null } })
  await wait(1)
  setWeb({})
  await wait(2)
  expect(channel.messages.at(-1)?.text).toContain('It lasted 6 min.')
})

test('a crash loop lasts from its first exit to its last restart', async () => {
  const { wait, channel } = await startWithChannel()
  setWeb({ health: 'crashLooping', crashLoop: { since: ago(4), restarts: 3, atLeast: false, replicas: 1 } })
  await wait(12)
  setWeb({}, [sampleTask({ serviceId: 'web', state: 'running', since: ago(10) })])
  await wait(2)
  expect(channel.messages.at(-1)?.text).toContain('It lasted 6 min.')
})

test('three minutes after a crash, the rule does not wait again, unless Swarmdeck has just started', async () => {
  const { wait } = await startWithChannel()
  setWeb(crashed())
  expect(await wait(0.9)).toEqual([])
  expect(await wait(0.5)).toHaveLength(1)
  setWeb({ id: 'other', ...crashed() })
  expect(await wait(0.5)).toHaveLength(1)
})

test('tasks that are outdated for one check raise no alert', async () => {
  const { wait } = await startWithChannel()
  setWeb({})
  await wait(5)
  setWeb(crashed())
  await wait(5 / 60)
  setWeb({})
  expect(await wait(5)).toEqual([])
})

test('a node’s outage that was reported does not count toward the next', async () => {
  const { wait, channel } = await startWithChannel()
  for (const minutes of [2, 0.5]) {
    setNodesDown('w1')
    await wait(minutes)
    setNodesDown()
    await wait(3)
  }
  expect(channel.messages.map(({ state }) => state)).toEqual(['firing', 'resolved'])
})
