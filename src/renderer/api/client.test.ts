// @vitest-environment jsdom
import { afterEach, beforeAll, expect, it, vi } from 'vitest'
import { contract, type Handlers } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { createMemoryTransportPair } from '#testing/shared/memoryTransport.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { serve } from '#shared/rpc/server.ts'
import type { RpcTransport } from '#shared/rpc/transport.ts'
import { connectApi, type ConnectedApi } from './client.ts'
import { takeToken } from './token.ts'

beforeAll(startFastClock)

const info = {
  version: '1.0.0',
  host: 'browser' as const,
  platform: 'linux',
  user: 'ada',
  role: 'admin',
  since: '2026-01-01T10:00:00.000Z',
  dataDir: '/data',
  secrets: { persistent: false, reason: 'a test' },
}

/** A fake backend that can be made unreachable or disconnected. */
function fakeBackend() {
  const transports: RpcTransport[] = []
  const state = { reachable: true, refused: false, opened: 0 }
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  const handlers = {
    app: { info: () => Promise.resolve(info) },
    actions: { clear: () => Promise.resolve() },
    connections: {
      watch: async function* () {
        state.opened += 1
        yield []
        await new Promise(() => {})
      },
    },
  } as unknown as Handlers
  return {
    state,
    cut: () => transports.at(-1)?.close('cut'),
    open: () => {
      if (state.refused) return Promise.reject(new AppError('rpc.forbidden', 'A wrong token.'))
      if (!state.reachable) return Promise.reject(new AppError('rpc.disconnected', 'Nobody there.'))
      const [clientSide, serverSide] = createMemoryTransportPair()
      serve(contract, handlers, serverSide, { via: 'browser', user: 'ada' })
      transports.push(clientSide)
      return Promise.resolve(clientSide)
    },
  }
}

let api: ConnectedApi | null = null
afterEach(() => api?.close())

it('completes calls that were made before the first connection', async () => {
  api = connectApi(fakeBackend().open)
  expect(api.state).toBe('connecting')
  expect(await api.client.app.info()).toEqual(info)
  expect(api.state).toBe('open')
})

it('reconnects automatically and reports its state', async () => {
  const backend = fakeBackend()
  api = connectApi(backend.open)
  await api.client.app.info()
  const seen: string[] = []
  const { state } = api
  expect(state).toBe('open')
  const connected = api
  connected.onState(() => seen.push(connected.state))
  backend.cut()
  await vi.waitFor(() => expect(seen).toEqual(['reconnecting', 'open']), 20_000)
  expect(await connected.client.app.info()).toEqual(info)
})

it('fails open streams with rpc.disconnected and serves new streams after reconnecting', async () => {
  const backend = fakeBackend()
  api = connectApi(backend.open)
  const iterator = api.client.connections.watch()[Symbol.asyncIterator]()
  expect(await iterator.next()).toEqual({ done: false, value: [] })
  const next = iterator.next()
  backend.cut()
  await expect(next).rejects.toMatchObject({ code: 'rpc.disconnected' })
  const again = api.client.connections.watch()[Symbol.asyncIterator]()
  expect(await again.next()).toEqual({ done: false, value: [] })
  expect(backend.state.opened).toBe(2)
})

it('queues queries while disconnected but rejects commands immediately', async () => {
  const backend = fakeBackend()
  api = connectApi(backend.open)
  await api.client.app.info()
  backend.state.reachable = false
  backend.cut()
  const query = api.client.app.info()
  await expect(api.client.actions.clear({ operationIds: [] })).rejects.toMatchObject({
    code: 'rpc.disconnected',
  })
  backend.state.reachable = true
  api.retryNow()
  expect(await query).toEqual(info)
})

it('stops retrying and fails all calls if access is denied', async () => {
  const backend = fakeBackend()
  backend.state.refused = true
  api = connectApi(backend.open)
  await expect(api.client.app.info()).rejects.toMatchObject({ code: 'rpc.forbidden' })
  expect(api.state).toBe('refused')
})

it('stops waiting for a connection when the caller cancels', async () => {
  const backend = fakeBackend()
  backend.state.reachable = false
  api = connectApi(backend.open)
  const abort = new AbortController()
  const call = api.client.app.info(undefined, { signal: abort.signal })
  abort.abort()
  await expect(call).rejects.toMatchObject({ code: 'cancelled' })
  const iterator = api.client.connections.watch()[Symbol.asyncIterator]()
  const next = iterator.next()
  await iterator.return?.()
  expect(await next).toEqual({ done: true, value: undefined })
})

it('moves the token from the URL to storage that all tabs share', () => {
  window.history.replaceState(null, '', '/?x=1#token=s3cret-T')
  expect(takeToken(window)).toBe('s3cret-T')
  expect(window.location.href).toMatch(/\/\?x=1$/)
  expect(takeToken(window)).toBe('s3cret-T')
  window.history.replaceState(null, '', '/?page=%2Fc%2Fdemo%2Foverview#token=other')
  expect(takeToken(window)).toBe('other')
  expect(window.location.href).toMatch(/\/#\/c\/demo\/overview$/)
  window.history.replaceState(null, '', '/?page=%2Fc%2Fdemo%2Foverview#/settings')
  expect(takeToken(window)).toBe('other')
  expect(window.location.hash).toBe('#/settings')
  window.localStorage.clear()
  expect(takeToken(window)).toBeNull()
})
