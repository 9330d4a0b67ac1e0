import { Readable } from 'node:stream'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import type { Service } from '#shared/model/swarm/service.ts'
import { DAY_MS, HOUR_MS } from '#shared/util/unitSizes.ts'
import {
  alerts,
  alertStates,
  closeAlerts,
  cluster,
  failedLink,
  nodes,
  openAlerts,
  setClusters,
  setNodesDown,
  startWithChannel,
  store,
} from '#testing/alerts/alertsFixture.ts'
import { sampleManager, sampleService } from '#testing/state/samples.ts'
import type { SelfCheck } from './evaluateSelfRules.ts'
import type { WorkCheck } from './workCheck.ts'

beforeEach(openAlerts)
afterEach(closeAlerts)

const DOWN = '[prod] w1 is down'
const RESOLVED = '[prod] Resolved: w1 is down'
const sleep = (ms: number) => vi.setSystemTime(Date.now() + ms)

function collectNotifications(): () => Promise<string[]> {
  const stop = new AbortController()
  const all = Readable.from(alerts.watchNotifications(stop.signal)).toArray()
  return async () => {
    stop.abort()
    return (await all).map(({ title }) => String(title))
  }
}

it('holds the messages of a flapping problem, until it lasts or stays away', async () => {
  const { wait, restart } = await startWithChannel()
  const readNotifications = collectNotifications()
  const titles: string[] = []
  for (let cycle = 0; cycle < 5; cycle += 1) {
    for (const down of [['w1'], []]) {
      setNodesDown(...down)
      titles.push(...(await wait(2)))
    }
    restart()
  }
  expect(titles).toEqual([DOWN, RESOLVED, DOWN])
  expect(alertStates()).toEqual(Array.from({ length: 5 }, () => ['w1 is down', true]))
  setNodesDown('w1')
  expect(await wait(18)).toEqual([DOWN])
  setNodesDown()
  expect(await wait(2)).toEqual([])
  // The hold ends while the state is unknown.
  setClusters(cluster('a', 'prod', {}, { synced: false }))
  sleep(3 * HOUR_MS)
  expect(await wait(2)).toEqual([])
  expect(alerts.store.listRecent('a')[0]?.resolvedAt).toBeNull()
  setNodesDown()
  expect(await wait(1)).toEqual([RESOLVED])
  const [down, resolved] = ['prod: w1 is down', 'Resolved in prod: w1 is down']
  expect(await readNotifications()).toEqual([down, resolved, down, down, resolved])
})

it('sends a cluster’s alert although another cluster has the same one', async () => {
  const { wait } = await startWithChannel()
  const endpoint = { kind: 'local', socket: '/nowhere' } as const
  store.connections.insert({
    id: 'b',
    name: 'staging',
    readOnly: false,
    endpoint,
    createdAt: new Date().toISOString(),
  })
  const withoutQuorum = { nodes: [sampleManager('m1', true, true), sampleManager('m2', false)] }
  const staging = cluster('b', 'staging', withoutQuorum)
  setClusters(cluster('a', 'prod', { nodes: nodes([]) }), staging)
  const titles = await wait(5)
  expect(titles).toContainEqual(expect.stringMatching(/staging has lost its quorum/))
  setClusters(cluster('a', 'prod', withoutQuorum), staging)
  expect(await wait(5)).toEqual(titles.map((title) => title.replaceAll('staging', 'prod')))
})

it('sends one late message about an alert that ended while the channel was down', async () => {
  const { wait, channel, restart } = await startWithChannel()
  channel.isUp = false
  setNodesDown('w1')
  await wait(2)
  setNodesDown()
  await wait(2)
  restart()
  await wait(16)
  channel.isUp = true
  expect(await wait(5)).toEqual([RESOLVED])
  expect(channel.messages[0]?.text).toContain('could not be sent earlier')
})

it('does not send a delayed alert as firing once its problem is over', async () => {
  const { wait, channel } = await startWithChannel()
  channel.isUp = false
  setNodesDown('w1')
  await wait(2)
  setNodesDown()
  channel.isUp = true
  expect(await wait(2)).toEqual([RESOLVED])
})

it('ends the alert about a channel’s outage once no message is waiting', async () => {
  const { wait, channel } = await startWithChannel()
  channel.isUp = false
  setNodesDown('w1')
  await wait(2)
  setClusters(cluster('a', 'prod', {}, {}, { isDisconnected: true }))
  await wait(7)
  expect(alertStates()).toContainEqual(['Alerts to Chat are not being delivered', true])
})

it('does not hold the message about a repeated outage that the channel missed', async () => {
  const { wait, channel } = await startWithChannel()
  for (const isUp of [true, false])
    for (const down of [['w1'], []]) {
      channel.isUp = isUp
      setNodesDown(...down)
      await wait(2)
    }
  channel.isUp = true
  expect(await wait(5)).toEqual([RESOLVED])
})

it('sends one message for clusters that are unreachable together', async () => {
  const { wait, channel } = await startWithChannel()
  const readNotifications = collectNotifications()
  store.database.exec("INSERT INTO connections VALUES ('b', 'stage', 0, '{}', '', 0)")
  const set = (...down: string[]) =>
    setClusters(
      ...Object.entries({ a: 'prod', b: 'stage' }).map(([id, name]) =>
        cluster(id, name, { nodes: nodes([]) }, down.includes(id) ? { link: failedLink() } : {}),
      ),
    )
  set('a')
  await wait(0.1)
  set('a', 'b')
  expect(await wait(3)).toEqual(['[Swarmdeck] prod is unreachable, and 1 more'])
  expect(await readNotifications()).toHaveLength(1)
  set('b')
  await wait(0.5)
  set()
  await wait(3)
  expect(channel.messages).toMatchObject([
    { cluster: 'Swarmdeck', state: 'firing', total: 2 },
    { cluster: 'Swarmdeck', state: 'resolved', total: 2 },
  ])
})

it('sends another message about a broken service only if it gets worse', async () => {
  const { wait } = await startWithChannel()
  const after = (changes: Partial<Service>) => {
    const services = [sampleService({ name: 'web', desired: 2, running: 2, ...changes })]
    setClusters(cluster('a', 'prod', { nodes: nodes([]), services }))
    return wait(6)
  }
  expect(await after({ running: 1 })).toEqual(['[prod] web is running 1 of 2 replicas'])
  expect(await after({ running: 0 })).toEqual(['[prod] web is running 0 of 2 replicas'])
  expect(await after({ health: 'crashLooping' })).toEqual([])
  expect(await after({})).toEqual([expect.stringMatching(/^\[prod\] Resolved/)])
})

it.each<[WorkCheck[], string[]]>([
  [[{ about: 'rule 1', state: 'ok' }], ['[prod] Resolved: Backup failed']],
  [[], []],
])(
  'repeats a failed backup daily, and resolves it only if it has succeeded (%#)',
  async (checks, expected) => {
    const { wait } = await startWithChannel()
    const set = (all: WorkCheck[]) =>
      setClusters({ ...cluster('a', 'prod', { nodes: nodes([]) }), failures: () => all })
    set([{ about: 'rule 1', what: 'automation', target: 'all', text: 'Backup failed', because: null }])
    for (let day = 0; day < 2; day += 1) {
      expect(await wait(2)).toEqual(['[prod] Backup failed'])
      sleep(DAY_MS)
    }
    set(checks)
    expect(await wait(3)).toEqual(expected)
    expect(alertStates()).toEqual([['Backup failed', true]])
  },
)

it('resolves a service that is stopped right after its recovery, as by a backup', async () => {
  const { wait } = await startWithChannel()
  const set = (running: number, desired: number) =>
    setClusters(cluster('a', 'prod', { nodes: nodes([]), services: [sampleService({ running, desired })] }))
  set(0, 1)
  await wait(2)
  set(1, 1)
  await wait(0.5)
  set(0, 0)
  expect(await wait(1)).toEqual([expect.stringMatching(/^\[prod\] Resolved/)])
})

it('ends the alert about a forgotten host at once, without a message', async () => {
  let host: SelfCheck = { severity: 'critical', text: 'server is unreachable', because: null, remedy: null }
  const { wait } = await startWithChannel({ self: () => ({ checks: { host }, isOffline: false }) })
  await wait(3)
  host = 'removed'
  expect(await wait(0.2)).toEqual([])
  expect(alertStates()).toEqual([['server is unreachable', true]])
})

it.each([
  [2, 'w1', 0],
  [2, 'w2', 1],
  [10, 'w1', 1],
])(
  '%i minutes after w1 fails, a service that is pinned to %s sends %i messages',
  async (minutes, node, count) => {
    const { wait } = await startWithChannel()
    setNodesDown('w1')
    expect(await wait(minutes)).toEqual([DOWN])
    const services = [sampleService({ running: 0, desired: 1, constraints: [`node.id==${node}`] })]
    setClusters(cluster('a', 'prod', { nodes: nodes(['w1']), services }))
    expect(await wait(10)).toHaveLength(count)
  },
)
