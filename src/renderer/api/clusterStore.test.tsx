import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { ClusterChange } from '#shared/state/cluster.ts'
import type { LinkState } from '#shared/model/connection.ts'
import { createClusterStore } from './clusterStore.ts'
import { change, connection, node } from '#testing/renderer/apiFixtures.ts'
import { liveValue } from './liveValue.ts'
import type { TransportStatus } from './transportStatus.ts'

const connected: LinkState = {
  state: 'connected',
  since: '2026-01-01T10:00:00.000Z',
  via: 'socket',
  latencyMs: 1,
  engineVersion: '28.5.2',
  apiVersion: '1.51',
}

beforeEach(() => vi.useFakeTimers())
afterEach(() => vi.useRealTimers())

/** A `cluster.watch` stream that the test controls. */
function fakeBackend() {
  const opened: { push(item: ClusterChange): void; fail(error: AppError): void; signal: AbortSignal }[] = []
  const watch = (signal: AbortSignal) => {
    const items: (ClusterChange | AppError)[] = []
    let wake = () => {}
    const enqueue = (item: ClusterChange | AppError) => {
      items.push(item)
      wake()
    }
    signal.addEventListener('abort', () => enqueue(new AppError('cancelled', 'stopped')))
    opened.push({ push: enqueue, fail: enqueue, signal })
    return (async function* () {
      for (;;) {
        while (items.length === 0) await new Promise<void>((resolve) => (wake = resolve))
        const item = items.shift()
        if (item instanceof AppError) throw item
        if (item) yield item
      }
    })()
  }
  return { opened, watch }
}

function setUp() {
  const { opened, watch } = fakeBackend()
  const transportStatus = liveValue<TransportStatus>({ state: 'open' })
  const store = createClusterStore({
    watch,
    transportStatus,
    connection: connection(),
    link: { state: 'idle' },
    onChanges: () => {},
  })
  return { opened, transportStatus, store }
}
const settle = () => vi.advanceTimersByTimeAsync(300)
const full = change({ reset: true, link: connected, asOf: '2026-01-01T10:00:00.000Z', nodes: [node()] })

test('opens one shared stream, and only when it is needed', async () => {
  const { opened, store } = setUp()
  await settle()
  expect(opened).toHaveLength(0)
  store.acquire()
  store.acquire()
  await settle()
  expect(opened).toHaveLength(1)
})

test('is live once it is synced and connected', async () => {
  const { opened, store } = setUp()
  store.acquire()
  await settle()
  expect(store.get().live).toBe(false)
  opened[0]?.push(full)
  await settle()
  expect(store.get()).toMatchObject({ live: true, synced: true, nodes: [{ hostname: 'node1' }] })
})

test('notifies once for a burst of changes', async () => {
  const { opened, store } = setUp()
  store.acquire()
  await settle()
  const listener = vi.fn()
  store.subscribe(listener)
  opened[0]?.push(full)
  for (let version = 2; version < 50; version += 1) opened[0]?.push(change({ nodes: [node({ version })] }))
  await settle()
  expect(listener).toHaveBeenCalledTimes(1)
  expect(store.get().nodes[0]?.version).toBe(49)
})

test('keeps its data while the transport is down and resumes afterward', async () => {
  const { opened, store, transportStatus } = setUp()
  store.acquire()
  await settle()
  opened[0]?.push(full)
  await settle()
  transportStatus.set({ state: 'lost', nextTryAt: null })
  opened[0]?.fail(new AppError('rpc.disconnected', 'gone'))
  await vi.advanceTimersByTimeAsync(5_000)
  expect(store.get()).toMatchObject({ live: false, problem: null, nodes: [{ hostname: 'node1' }] })
  expect(opened).toHaveLength(1)
  transportStatus.set({ state: 'open' })
  await settle()
  expect(opened).toHaveLength(2)
})

test('reports a stream error until data arrives again', async () => {
  const { opened, store } = setUp()
  store.acquire()
  await settle()
  opened[0]?.fail(new AppError('internal', 'broken'))
  await settle()
  expect(store.get().problem?.message).toBe('broken')
  await vi.advanceTimersByTimeAsync(2_000)
  opened[1]?.push(full)
  await settle()
  expect(store.get()).toMatchObject({ live: true, problem: null })
})

test('closes the stream a minute after the last release', async () => {
  const { opened, store } = setUp()
  const release = store.acquire()
  await settle()
  release()
  await vi.advanceTimersByTimeAsync(59_000)
  expect(opened[0]?.signal.aborted).toBe(false)
  await vi.advanceTimersByTimeAsync(2_000)
  expect(opened[0]?.signal.aborted).toBe(true)
})

test('closes the stream while the window stays hidden, and reopens it at once', async () => {
  const visibility = vi.spyOn(document, 'visibilityState', 'get')
  onTestFinished(() => visibility.mockRestore())
  const show = async (state: DocumentVisibilityState, ms: number) => {
    visibility.mockReturnValue(state)
    document.dispatchEvent(new Event('visibilitychange'))
    await vi.advanceTimersByTimeAsync(ms)
    return opened.map(({ signal }) => !signal.aborted)
  }
  const { opened, store } = setUp()
  store.acquire()
  expect(await show('hidden', 5000)).toEqual([true])
  expect(await show('visible', 60_000)).toEqual([true])
  expect(await show('hidden', 30_000)).toEqual([false])
  expect(await show('visible', 0)).toEqual([false, true])
  store.close()
  await show('hidden', 30_000)
  expect(await show('visible', 0)).toEqual([false, false])
})
