import { expect, onTestFinished, test, vi } from 'vitest'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleNode, sampleService, sampleState } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import type { DataFacts } from '#core/state/health/dataFacts.ts'
import { openMemoryDatabase } from '#core/store/database.ts'
import { createRejoinMonitor } from './rejoinMonitor.ts'

const day = (number: number): string => `2020-01-0${number}T00:00:00.000Z`
const entry = (id: string, joined: number, more: Partial<SwarmNode> = {}) =>
  sampleNode({ id, hostname: 'node3', address: '10.0.0.3', createdAt: day(joined), ...more })
const first = entry('a', 2, { labels: { db: 'true' } })
const down = { ...first, state: 'down' } as const
const second = entry('b', 5)
const original = {
  version: '28.5.2',
  engineId: 'engine',
  networkId: 'network',
  installedAt: day(1),
  volumeAt: day(3) as string | null,
  parentAt: day(3),
  folder: '41ed 0:0 755',
  aheadMs: 0,
  isReachable: true,
}
const reinstalled = { engineId: 'new engine', networkId: 'new network', installedAt: day(4) }

async function openSwarm(source = 'data') {
  const server = { ...original }
  let nodes: SwarmNode[] = []
  let NodeID = ''
  const manager = await fakeEngine(() => ({ body: {} }))
  const fake = await fakeEngine(({ path }) => {
    if (path.includes('/networks/')) return { body: { Id: server.networkId, Created: server.installedAt } }
    if (path.includes('/volumes/'))
      return server.volumeAt === null
        ? { status: 404, body: { message: 'no such volume' } }
        : { body: { Driver: 'local', CreatedAt: server.volumeAt, Mountpoint: '/volumes/data/_data' } }
    const SystemTime = new Date(Date.now() + server.aheadMs).toISOString()
    return { body: { ID: server.engineId, ServerVersion: server.version, SystemTime, Swarm: { NodeID } } }
  })
  onTestFinished(async () => void (await Promise.all([fake.close(), manager.close()])))
  const run = async (script: string) => ({
    stdout: script.startsWith('stat')
      ? String(Date.parse(server.parentAt) / 1000)
      : `path 0 ${server.folder}|`,
  })
  const facts = stub<DataFacts>({
    histories: new Map([['web', { replicas: [{ copies: [{ node: 'a', sources: [source] }] }] }]]),
  })
  const services = [
    sampleService({ data: { written: [source], localVolumes: ['data'], hostPaths: ['/srv'] } }),
  ]
  const database = openMemoryDatabase()
  let notify = (): void => {}
  const start = () =>
    createRejoinMonitor(
      stub({
        database,
        signal: new AbortController().signal,
        log: expect.unreachable,
        clusters: {
          all: () => [{ id: 'prod', swarmId: 'swarm' }],
          snapshot: () => ({
            ...sampleState({ nodes, services }),
            info: { swarmId: 'swarm' },
            dataFacts: facts,
          }),
          engine: async () => manager.engine,
          setDataFacts: (_: string, changes: object) => Object.assign(facts, changes),
          onChange: (listener: () => void) => (notify = listener),
        },
        nodeConnections: {
          host: async (_: string, id: string) => {
            if (!server.isReachable) throw new Error('unreachable')
            NodeID = id
            return { engine: async () => fake.engine, shell: async () => ({ run }) }
          },
        },
      }),
    )
  return {
    server,
    facts,
    /** Starts a new monitor each time, so that only stored data carries over. */
    see: async (...listed: SwarmNode[]) => {
      nodes = listed
      await start().checkRound('prod')
      return facts.formerNodes?.find(({ id }) => id === 'a')
    },
    identify: (id: string) => {
      NodeID = id
      return start().identify(
        'prod',
        id,
        stub({ engine: async () => fake.engine }),
        AbortSignal.timeout(10_000),
      )
    },
    change: (...listed: SwarmNode[]) => {
      nodes = listed
      notify()
    },
  }
}

test.each<[string, string, Partial<typeof original>, boolean | undefined]>([
  ['is unchanged', 'data', {}, true],
  ['has only a host folder', '/srv', {}, true],
  ['lost its network database', 'data', { networkId: 'new' }, true],
  ['was reinstalled', '/srv', reinstalled, false],
  ['was wiped on 20.10, which keeps the Engine ID', '/srv', { version: '20.10.24', networkId: 'new' }, false],
  ['lacks its volume', 'data', { volumeAt: null }, false],
  ['has a recreated volume', 'data', { volumeAt: day(5) }, false],
  ['has a recreated volume and a slow clock', 'data', { volumeAt: day(4), aheadMs: -86_400_000 }, false],
  ['has written to its volume on 20.10', 'data', { version: '20.10.24', volumeAt: day(6) }, true],
  ['has a recreated volume on 20.10', 'data', { version: '20.10.24', parentAt: day(5) }, false],
  ['lacks its host folder', '/srv', { folder: 'No such file or directory' }, false],
  ['cannot read its host folder', '/srv', { folder: '' }, undefined],
  ['is unreachable', 'data', { isReachable: false }, undefined],
])('a server that %s', async (_, source, change, hasData) => {
  const { server, facts, see } = await openSwarm(source)
  await see(first)
  Object.assign(server, change)
  expect(await see(down, second)).toMatchObject({ successor: 'b', hasData })
  expect(facts.rejoined?.get('a')).toBe(hasData ? 'b' : undefined)
})

test.each([
  [{}, true],
  [reinstalled, false],
])('uses the age of the installation if the old node was never reached', async (change, hasData) => {
  const { server, see } = await openSwarm('/srv')
  Object.assign(server, change)
  expect(await see(down, second)).toMatchObject({ hasData })
})

test('cannot decide about another address if the old node was never reached', async () => {
  const { facts, see } = await openSwarm()
  await see(down, { ...second, address: '10.0.0.9' })
  expect(facts.rejoined?.size).toBe(0)
})

test('recognizes a server at another address if the wizard has identified it there', async () => {
  const { see, identify } = await openSwarm()
  await see(down)
  await identify('a')
  expect(await see(down, { ...second, address: '10.0.0.9' })).toMatchObject({ successor: 'b', hasData: true })
})

test('checks a server as soon as the node list changes', async () => {
  const { facts, see, change } = await openSwarm()
  await see(first)
  change(down, second)
  await vi.waitFor(() => expect(facts.rejoined?.get('a')).toBe('b'), 10_000)
})

test('follows a server through two rejoins, a new address and the removal of its entries', async () => {
  const { server, facts, see } = await openSwarm()
  await see(first)
  await see()
  await see(second)
  expect(await see(entry('c', 6, { address: '10.0.0.9' }))).toMatchObject({
    labels: { db: 'true' },
    hasData: true,
  })
  expect(Object.fromEntries(facts.rejoined ?? [])).toEqual({ a: 'c', b: 'c' })
  server.volumeAt = null
  expect(await see(entry('d', 7))).toMatchObject({ successor: 'd', hasData: false })
})

test('notices a volume that was recreated between two unseen rejoins', async () => {
  const { server, see } = await openSwarm()
  await see(first)
  server.volumeAt = day(5)
  expect(await see(down, { ...second, state: 'down' }, entry('c', 7))).toMatchObject({ hasData: false })
})

test('does not take a clone that ran alongside a node for that node', async () => {
  const { see } = await openSwarm('/srv')
  await see(first, second)
  expect(await see(down, second)).not.toHaveProperty('successor')
})

test('remembers that a label was copied, and forgets the oldest removed nodes', async () => {
  const { facts, see } = await openSwarm()
  await see(first)
  await see({ ...second, labels: first.labels })
  expect(await see(second)).toMatchObject({ copiedLabels: ['db'] })
  await see(...Array.from({ length: 100 }, (_, index) => sampleNode({ id: `n${index}` })))
  expect(await see()).toBeUndefined()
  expect(facts.formerNodes).toHaveLength(100)
})
