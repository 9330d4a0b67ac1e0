import { afterEach, beforeEach, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { StepStatus } from '#core/actions/acceptedAction.ts'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { runSteps } from '#core/actions/steps.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { removeNetworksStep, removeVolumesStep, type RemovalReport } from './stackRemovalSteps.ts'

/** A service in another stack. It is scaled to zero, so Docker does not consider its volume to be in use. */
const wiki = {
  ID: 'w',
  Spec: {
    Name: 'wiki_app',
    Mode: { Replicated: { Replicas: 0 } },
    TaskTemplate: { ContainerSpec: { Mounts: [{ Type: 'volume', Source: 'uploads', Target: '/data' }] } },
  },
}
let fake: FakeEngine
beforeEach(async () => {
  fake = await fakeEngine(({ path }) => {
    if (path === '/services') return { body: [wiki] }
    if (path === '/volumes/gone') return undefined
    return path === '/volumes/stuck'
      ? { status: 500, body: { message: 'unlinkat /var/lib/docker/volumes/stuck: device or resource busy' } }
      : { status: 204, body: null }
  })
})
afterEach(() => fake.close())

const host = {
  address: 'root@node',
  shell: () => Promise.reject(new Error('no shell here')),
  engine: async () => fake.engine,
  close: async () => {},
}

/** @param volumes pairs of volume name and node */
async function remove(volumes: ReadonlyArray<readonly [string, string]>) {
  const report: RemovalReport = { removed: [], inUse: [] }
  const step = removeVolumesStep(
    volumes.map(([name, node]) => ({ name, node, hostname: node })),
    {
      nodeHost: async (node) => {
        if (node === 'node3') throw new AppError('nodeLink.none', 'There is no route to node3.')
        return host
      },
    },
    report,
  )
  const summary = { done: () => 'Removed shop', describeState: () => `Removed: ${report.removed.join(', ')}` }
  const tools = { engine: async () => fake.engine, state: () => emptyClusterState({ state: 'idle' }) }
  const updates: StepStatus[] = []
  let error: unknown = null
  try {
    for await (const each of runSteps([step], summary, tools, new AbortController().signal))
      updates.push(each)
  } catch (thrown) {
    error = thrown
  }
  return { error, last: updates.at(-1), log: updates.flatMap((each) => each.log) }
}

it('continues after a volume fails, and reports the removed volumes', async () => {
  const { error, log } = await remove([
    ['away', 'node3'],
    ['stuck', 'node1'],
    ['data', 'node1'],
    ['data', 'node2'],
  ])
  expect(String(error)).toMatch(/There is no route to node3\. .*resource busy\. Removed 2 of 4 volumes\./)
  expect(String(error)).toContain('Removed: volume data on node1, volume data on node2')
  expect(log.join('\n')).toMatch(/Remove volume stuck on node1 failed: .*device or resource busy/)
})

it.each([
  ['fails at once for a standalone container', {}, 'the container blog-db-1 uses it'],
  ['waits for the container of a task', { 'com.docker.swarm.task.id': 't1' }, 'was removed'],
])('%s', async (_, Labels, expected) => {
  const responses = [{ status: 409, body: { message: 'remove data: volume is in use - [c1]' } }]
  await fake.close()
  fake = await fakeEngine(({ method, path, query }) => {
    if (method === 'DELETE') return responses.shift() ?? { status: 204, body: null }
    const isListed = path === '/containers/json' && query.get('filters') === '{"volume":["data"]}'
    return { body: isListed ? [{ Id: 'c1', Names: ['/blog-db-1'], State: 'exited', Labels }] : [] }
  })
  const { error } = await remove([['data', 'node1']])
  expect(error instanceof Error ? error.message : 'was removed').toContain(expected)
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
  expect(String(error)).toContain('uploads cannot be removed: wiki_app mounts it. Removed 1 of 2 volumes.')
  expect(last?.steps).toMatchObject([{ state: 'failed' }])
  const removed = fake.requests.filter(({ method }) => method === 'DELETE').map(({ path }) => path)
  expect(removed).toEqual(['/volumes/data'])
})

it('names a single volume in the step title', async () => {
  const { last } = await remove([['stuck', 'node1']])
  expect(last?.steps).toMatchObject([{ title: 'Remove volume stuck on node1', state: 'failed' }])
})

it('waits until the connected manager releases a network, so that its name can be reused', async () => {
  const left = [[{ Id: 'n1' }], [{ Id: 'n1' }], []]
  const engine = await fakeEngine(({ method }) =>
    method === 'DELETE' ? { status: 204, body: null } : { body: left.shift() ?? [] },
  )
  const step = removeNetworksStep([{ id: 'n1', name: 'shop_default' }], [], { removed: [], inUse: [] })
  const tools = { engine: async () => engine.engine, state: () => emptyClusterState({ state: 'idle' }) }
  const summary = { done: () => 'removed', describeState: () => '' }
  const updates: StepStatus[] = []
  for await (const each of runSteps([step], summary, tools, new AbortController().signal)) updates.push(each)
  expect(updates.at(-1)).toMatchObject({ state: 'converged', steps: [{ detail: 'shop_default' }] })
  expect(left).toEqual([])
  await engine.close()
})
