import { afterEach, beforeAll, expect, it } from 'vitest'
import { sampleNode } from '#testing/shared/samples.ts'
import type { Host } from '#core/hosts/host.ts'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { inspectNodes, type NodeQuery } from './inspectNodes.ts'
import { stub } from '#testing/stub.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

let fake: FakeEngine
afterEach(() => fake.close())

const published = (port: number) => ({ PrivatePort: 80, PublicPort: port, Type: 'tcp' })
const Labels = { 'com.docker.compose.project': 'shop', 'com.docker.compose.oneoff': 'False' }
const containers = [
  { Id: 'd', Names: ['/replaced'], State: 'running', Ports: [published(80)], Labels },
  { Id: 'a', Names: ['/nginx'], State: 'running', Ports: [published(80), published(80), published(81)] },
  { Id: 'b', Names: ['/old'], State: 'exited', Ports: [published(80)] },
  { Id: 'c', Names: ['/inner'], State: 'running', Ports: [{ PrivatePort: 80, Type: 'tcp' }] },
  // Version 0.3 gave its helpers random names, and left them behind also after a complete fill.
  ...Object.entries({ shop_data: 'swarmdeck-fill-shop_data', other: 'happy_turing' }).map(([Name, name]) => ({
    Id: name,
    Names: [`/${name}`],
    State: 'created',
    Labels: { 'swarmdeck.volume-copy': Name },
    Mounts: [{ Type: 'volume', Name }],
  })),
]

/** Only node1 responds. The other nodes hang. */
async function inspect(volumes: readonly string[], ports: readonly string[], ...others: readonly string[]) {
  fake = await fakeEngine(({ path }) => ({
    body: path === '/volumes' ? { Volumes: [{ Name: 'shop_data' }, { Name: 'other' }] } : containers,
  }))
  const host: Host = {
    address: 'node1',
    shell: () => Promise.reject(new Error('there is no shell')),
    engine: async () => fake.engine,
    close: async () => {},
  }
  const nodes = ['node1', ...others].map((id) => [id, sampleNode({ id })] as const)
  const query: NodeQuery = {
    volumes: new Set(volumes),
    ports: new Set(ports),
    replacedProject: { nodeId: 'node1', name: 'shop' },
  }
  const startedAt = performance.now()
  const result = await inspectNodes(
    { ...emptyClusterState({ state: 'idle' }), nodes: new Map(nodes) },
    'shop',
    query,
    (id) => (id === 'node1' ? Promise.resolve(host) : new Promise(() => {})),
    new AbortController().signal,
  )
  return { ...result, took: performance.now() - startedAt, asked: fake.requests.map(({ path }) => path) }
}

it('lists containers once per node for both volumes and ports', async () => {
  const { volumes, holders, asked } = await inspect(['shop_data'], ['80/tcp'])
  expect(asked.toSorted()).toEqual(['/containers/json', '/volumes'])
  expect([...volumes.keys()]).toEqual(['node1'])
  expect(volumes.get('node1')).toMatchObject([{ name: 'shop_data' }])
  expect(holders.get('node1')).toEqual([{ container: 'nginx', service: null, port: '80/tcp' }])
})

it.each([
  [true, 'ipvs:no', ['node1']],
  [true, 'ipvs:yes', []],
  [true, '', []],
  [false, 'ipvs:no', []],
])('checks for IPVS only on request (%s, %j)', async (checksIpvs, stdout, expected) => {
  fake = await fakeEngine(() => ({ body: [] }))
  const host = stub<Host>({
    engine: async () => fake.engine,
    shell: async () => ({ run: async () => ({ stdout }) }),
  })
  const { withoutIpvs } = await inspectNodes(
    { ...emptyClusterState({ state: 'idle' }), nodes: new Map([['node1', sampleNode({ id: 'node1' })]]) },
    'shop',
    { volumes: new Set(), ports: new Set(['80/tcp']), checksIpvs },
    async () => host,
    new AbortController().signal,
  )
  expect(withoutIpvs).toEqual(expected)
})

it('finds the helper of an unfinished fill', async () => {
  const { volumes } = await inspect(['shop_data', 'other'], [])
  expect(volumes.get('node1')?.map(({ fillHelper }) => fillHelper)).toEqual([
    'swarmdeck-fill-shop_data',
    undefined,
  ])
})

it('uses a short timeout if only ports are checked, and sends no requests for an empty query', async () => {
  const { volumes, holders, took, asked } = await inspect([], ['80/tcp'], 'node2')
  expect(asked).toEqual(['/containers/json'])
  expect([volumes.size, holders.size]).toEqual([0, 1])
  expect(took).toBeLessThan(3000)
  await fake.close()
  expect((await inspect([], [])).asked).toEqual([])
})

it.each([
  [[], []],
  [['slow'], ['slow']],
])('waits longer for a slow node only if it is required: %j', async (requiredNodeIds, expected) => {
  fake = await fakeEngine(({ path }) => ({ body: path === '/volumes' ? { Volumes: [] } : [] }))
  const { volumes } = await inspectNodes(
    { ...emptyClusterState({ state: 'idle' }), nodes: new Map([['slow', sampleNode({ id: 'slow' })]]) },
    'shop',
    { volumes: new Set(['shop_site']), ports: new Set(), requiredNodeIds },
    async () => {
      await new Promise((resolve) => setTimeout(resolve, 10_000))
      return stub<Host>({ engine: async () => fake.engine })
    },
    new AbortController().signal,
  )
  expect([...volumes.keys()]).toEqual(expected)
})
