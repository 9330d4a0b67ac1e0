import { beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { fakeSwarm } from '#testing/engine/fakeSwarm.ts'
import { rawNode, rawService, rawTask } from '#testing/engine/swarmObjects.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { readCluster } from './readCluster.ts'

beforeAll(startFastClock)

const deps = {
  exitsOf: () => new Map(),
  preview: () => {},
  needsAll: () => true,
  link: { state: 'idle' },
} as const
const { signal } = new AbortController()

test('a command repeats the requests that a dead leader left without a response', async () => {
  const swarm = await fakeSwarm({ nodes: [rawNode('node1', 'leader')], services: [], tasks: [] })
  const stop = new AbortController()
  onTestFinished(() => {
    stop.abort()
    return swarm.close()
  })
  const stalled = new Set(['/swarm', '/nodes'])
  swarm.intercept = ({ path }) => (stalled.delete(path) ? new Promise(() => {}) : undefined)
  const { snapshot } = await readCluster(
    swarm.engine,
    { ...deps, onlyStack: 'shop', expectedNodes: 1 },
    stop.signal,
  )
  expect(snapshot.state.nodes.size).toBe(1)
  expect(swarm.urls().filter((url) => url === '/nodes')).toHaveLength(2)
})

test.each([
  [{ expectedNodes: 3 }, {}, ['/nodes', '/tasks']],
  [{ expectedNodes: 500 }, {}, ['/nodes']],
  [{ expectedNodes: null }, {}, []],
  [{ expectedNodes: 3 }, { maxSockets: 8 }, []],
])(
  'with %j and the engine %j, requests %j before the host is known to be a manager',
  async (options, limit, early) => {
    const swarm = await fakeSwarm({ nodes: [rawNode('node1', 'leader')] })
    onTestFinished(() => swarm.close())
    let seen: string[] = []
    swarm.intercept = async ({ path }) => {
      if (path !== '/info') return undefined
      await vi.waitFor(() => expect(swarm.urls()).toEqual(expect.arrayContaining(early)), 20_000)
      // This request follows all that were sent together with /info.
      await swarm.engine.docker.ping().catch(() => {})
      seen = swarm.urls()
      return undefined
    }
    await readCluster({ ...swarm.engine, ...limit }, { ...deps, ...options }, signal)
    expect(['/nodes', '/tasks'].filter((url) => seen.includes(url))).toEqual(early)
  },
)

test('a command reads the stopped tasks of its stack, also of a service without the stack’s prefix', async () => {
  const names = ['shop_web', 'adopted', 'shop_other']
  const swarm = await fakeSwarm({
    nodes: [rawNode('node1', 'leader')],
    services: names.map((name) => {
      const service = rawService(name, 1)
      const Labels = { [STACK_LABEL]: name === 'shop_other' ? 'other' : 'shop' }
      return { ...service, Spec: { ...service.Spec, Labels } }
    }),
    tasks: names.map((name) => ({ ...rawTask(name, 1, 'node1', 'failed'), DesiredState: 'shutdown' })),
  })
  onTestFinished(() => swarm.close())
  const { snapshot } = await readCluster(swarm.engine, { ...deps, onlyStack: 'shop' }, signal)
  expect(names.map((name) => snapshot.tasksOf.get(`id-${name}`)?.length)).toEqual([1, 1, 0])
})
