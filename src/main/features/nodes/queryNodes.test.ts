import { getEventListeners, once } from 'node:events'
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, vi } from 'vitest'
import type { NodeReadStatus } from '#shared/model/data/volume.ts'
import type { Engine } from '#core/docker/engine.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleNode } from '#testing/state/samples.ts'
import { queryNodes } from './queryNodes.ts'

let fake: FakeEngine
beforeAll(async () => {
  fake = await fakeEngine()
})
afterAll(() => fake.close())
beforeEach(() => {
  vi.useFakeTimers()
  // AbortSignal.timeout ignores fake timers, so replace it with a version that uses setTimeout.
  vi.spyOn(AbortSignal, 'timeout').mockImplementation((ms) => {
    const controller = new AbortController()
    setTimeout(() => controller.abort(), ms)
    return controller.signal
  })
})
afterEach(() => {
  vi.restoreAllMocks()
  vi.useRealTimers()
})

async function queryNode(
  mounts: string,
  query: (engine: Engine, node: object, signal: AbortSignal) => Promise<unknown>,
) {
  const host = fakeHost({
    engine: fake.engine,
    run: (script) => ({ stdout: script.startsWith('mount') ? mounts : 'stat 0 \n' }),
  })
  const nodeQuery = {
    nodes: [sampleNode()],
    tools: { nodeHost: async () => host },
    subject: 'the volumes',
    timeoutMs: 15_000,
    query,
  }
  const errors: NodeReadStatus['error'][] = []
  const { signal } = new AbortController()
  const read = async () => {
    for await (const { readings } of queryNodes(nodeQuery, signal))
      errors.push(...readings.map(({ error }) => error))
  }
  await Promise.all([read(), vi.runAllTimersAsync()])
  expect(getEventListeners(signal, 'abort')).toEqual([])
  return { error: errors.at(-1), commands: host.ran.length }
}

const share = ':/app on /var/lib/docker/volumes/app/_data type nfs4 (rw,addr=192.0.2.1)\n'
async function hang(_engine: Engine, _node: object, signal: AbortSignal): Promise<void> {
  await once(signal, 'abort')
  signal.throwIfAborted()
}

it('names the server of a hung share if a node times out', async () => {
  expect((await queryNode(share, hang)).error).toMatchObject({
    code: 'volume.mountFailed',
    details: { servers: ['192.0.2.1'] },
  })
})

it('reports a plain timeout on a node without shares', async () => {
  expect((await queryNode('', hang)).error?.code).toBe('timeout')
})

it('runs no command on a node that responds', async () => {
  expect(await queryNode(share, async () => [])).toEqual({ error: null, commands: 0 })
})

it('does not build a partial result for each node, or delay the final one', async ({ signal }) => {
  const nodes = Array.from({ length: 500 }, (_, index) => sampleNode({ id: String(index) }))
  const start = Date.now()
  const query = (_: Engine, { id }: { id: string }) =>
    new Promise((resolve) => setTimeout(resolve, start + Number(id) - Date.now()))
  const tools = { nodeHost: async () => fakeHost({ engine: fake.engine }) }
  const times: number[] = []
  const read = async () => {
    for await (const _ of queryNodes({ nodes, tools, subject: '', timeoutMs: 15_000, query }, signal))
      times.push(Date.now() - start)
  }
  await Promise.all([read(), vi.runAllTimersAsync()])
  expect(times).toEqual([0, 100, 200, 300, 400, 499])
})

it('queries the nodes during another request, whose wait does not delay partial results', async ({
  signal,
}) => {
  const after = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))
  const nodeQuery = {
    nodes: [sampleNode({ id: '400' }), sampleNode({ id: '9000' })],
    tools: { nodeHost: async () => fakeHost({ engine: fake.engine }) },
    subject: '',
    timeoutMs: 15_000,
    alongside: after(200),
    query: (_: Engine, { id }: { id: string }) => after(Number(id)),
  }
  const start = Date.now()
  const times: number[] = []
  const read = async () => {
    for await (const _ of queryNodes(nodeQuery, signal)) {
      await nodeQuery.alongside
      times.push(Date.now() - start)
    }
  }
  await Promise.all([read(), vi.runAllTimersAsync()])
  expect(times).toEqual([200, 400, 9000])
})
