import { afterEach, beforeEach, expect, it } from 'vitest'
import { AppError } from '../../../shared/errors.ts'
import type { StepSighting } from '../../core/actions/accepted.ts'
import { fakeEngine, type FakeEngine } from '../../../testing/engine/fakeEngine.ts'
import { takeSteps } from '../../core/actions/steps.ts'
import { emptyClusterState } from '../../core/state/clusterState.ts'
import { removingNetworks, removingVolumes, type Gone } from './removeSteps.ts'

/** A service of another stack, scaled to zero, so no container holds its volume. */
const wiki = {
  ID: 'w',
  Spec: {
    Name: 'wiki_app',
    Mode: { Replicated: { Replicas: 0 } },
    TaskTemplate: { ContainerSpec: { Mounts: [{ Type: 'volume', Source: 'uploads', Target: '/data' }] } },
  },
}
let stand: FakeEngine
beforeEach(async () => {
  stand = await fakeEngine(({ path }) => {
    if (path === '/services') return { body: [wiki] }
    if (path === '/volumes/gone') return undefined
    return path === '/volumes/stuck'
      ? { status: 500, body: { message: 'unlinkat /var/lib/docker/volumes/stuck: device or resource busy' } }
      : { status: 204, body: null }
  })
})
afterEach(() => stand.close())

const host = {
  address: 'root@node',
  shell: () => Promise.reject(new Error('no shell here')),
  engine: async () => stand.engine,
  close: async () => {},
}

/** @param volumes pairs of volume name and node */
async function remove(volumes: ReadonlyArray<readonly [string, string]>) {
  const gone: Gone = { said: [], stays: [] }
  const step = removingVolumes(
    volumes.map(([name, node]) => ({ name, node, hostname: node })),
    {
      nodeHost: async (node) => {
        if (node === 'node3') throw new AppError('nodeLink.none', 'No way to node3 is known.')
        return host
      },
    },
    gone,
  )
  const closing = { done: () => 'shop is removed', standing: () => `Removed: ${gone.said.join(', ')}` }
  const tools = { engine: async () => stand.engine, state: () => emptyClusterState({ state: 'idle' }) }
  const seen: StepSighting[] = []
  let error: unknown = null
  try {
    for await (const each of takeSteps([step], closing, tools, new AbortController().signal)) seen.push(each)
  } catch (thrown) {
    error = thrown
  }
  return { error, last: seen.at(-1), log: seen.flatMap((each) => each.log) }
}

it('continues after a volume fails, and reports the removed volumes', async () => {
  const { error, log } = await remove([
    ['away', 'node3'],
    ['stuck', 'node1'],
    ['data', 'node1'],
    ['data', 'node2'],
  ])
  expect(String(error)).toMatch(/No way to node3 is known\. .*resource busy\. Removed 2 of 4 volumes\./)
  expect(String(error)).toContain('Removed: volume data on node1, volume data on node2')
  expect(log.join('\n')).toMatch(/Remove volume stuck on node1 failed: .*device or resource busy/)
})

it('counts missing volumes as removed', async () => {
  const { error, last } = await remove([
    ['gone', 'node1'],
    ['data', 'node2'],
  ])
  expect(error).toBeNull()
  expect(last).toMatchObject({
    state: 'converged',
    steps: [{ title: 'Remove 2 volumes', state: 'done', detail: 'Removed 2 of 2 volumes' }],
  })
})

it('keeps a volume that another stack mounts, even without running tasks', async () => {
  const { error, last } = await remove([
    ['uploads', 'node1'],
    ['data', 'node1'],
  ])
  expect(error).toMatchObject({ code: 'volume.inUse' })
  expect(String(error)).toContain('uploads stays: wiki_app mounts it. Removed 1 of 2 volumes.')
  expect(last?.steps).toMatchObject([{ state: 'failed' }])
  const removed = stand.requests.filter(({ method }) => method === 'DELETE').map(({ path }) => path)
  expect(removed).toEqual(['/volumes/data'])
})

it('names a single volume in the step title', async () => {
  const { last } = await remove([['stuck', 'node1']])
  expect(last?.steps).toMatchObject([{ title: 'Remove volume stuck on node1', state: 'failed' }])
})

it('waits until the connected engine releases a network, so that its name can be reused', async () => {
  const left = [[{ Id: 'n1' }], [{ Id: 'n1' }], []]
  const engine = await fakeEngine(({ method }) =>
    method === 'DELETE' ? { status: 204, body: null } : { body: left.shift() ?? [] },
  )
  const step = removingNetworks([{ id: 'n1', name: 'shop_default' }], [], { said: [], stays: [] })
  const tools = { engine: async () => engine.engine, state: () => emptyClusterState({ state: 'idle' }) }
  const closing = { done: () => 'removed', standing: () => '' }
  const seen: StepSighting[] = []
  for await (const each of takeSteps([step], closing, tools, new AbortController().signal)) seen.push(each)
  expect(seen.at(-1)).toMatchObject({ state: 'converged', steps: [{ detail: 'shop_default' }] })
  expect(left).toEqual([])
  await engine.close()
})
