import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { fakeSwarm } from '../../../../testing/engine/fakeSwarm.ts'
import { rawNode } from '../../../../testing/engine/swarmObjects.ts'
import { startFastClock } from '../../../../testing/fastClock.ts'
import { readCluster } from './readCluster.ts'

beforeAll(startFastClock)

test('a command repeats the requests that a dead leader left without a response', async () => {
  const swarm = await fakeSwarm({ nodes: [rawNode('node1', 'leader')], services: [], tasks: [] })
  const stop = new AbortController()
  onTestFinished(() => {
    stop.abort()
    return swarm.close()
  })
  const stalled = new Set(['/swarm', '/nodes'])
  swarm.intercept = ({ path }) => (stalled.delete(path) ? new Promise(() => {}) : undefined)
  const deps = {
    exitsOf: () => new Map(),
    preview: () => {},
    needsAll: () => true,
    onlyStack: 'shop',
    expectedNodes: 1,
  }
  const { snapshot } = await readCluster(swarm.engine, { ...deps, link: { state: 'idle' } }, stop.signal)
  expect(snapshot.state.nodes.size).toBe(1)
  expect(swarm.urls().filter((url) => url === '/nodes')).toHaveLength(2)
})
