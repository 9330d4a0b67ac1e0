import { once } from 'node:events'
import http from 'node:http'
import net from 'node:net'
import { text } from 'node:stream/consumers'
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { TransportAgent } from './transportAgent.ts'

beforeEach(() => void vi.useFakeTimers({ toFake: ['performance', 'setInterval', 'clearInterval'] }))
afterEach(() => void vi.useRealTimers())

/** The server never responds to a path that ends in `?hang`. */
async function connect({ lenders = new Set<TransportAgent>(), roundTripMs = 0 } = {}) {
  const server = http.createServer(({ url }, response) => {
    vi.advanceTimersByTime(roundTripMs)
    if (!url?.endsWith('?hang')) response.end('ok')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const address = server.address()
  const dial = vi.fn(() =>
    net.connect(typeof address === 'object' && address ? address.port : 0, '127.0.0.1'),
  )
  const agent = new TransportAgent(dial, 8, lenders)
  onTestFinished(() => {
    agent.destroy()
    server.close()
  })
  const send = (path: string, options: http.RequestOptions = {}) =>
    new Promise((resolve) => {
      http
        .request({ agent, path: `/v1.45${path}`, ...options }, (response) => resolve(text(response)))
        .on('error', resolve)
        .end()
    })
  const sendMany = (length: number, path = '/services') =>
    Promise.all(Array.from({ length }, () => send(path)))
  return { agent, dial, send, sendMany }
}

test.each([
  [5, 0, 1],
  [7, 0, 7],
  [3, 40, 1],
  [3, 110, 3],
])('%i requests with a round trip of %i ms use %i sockets', async (count, roundTripMs, sockets) => {
  const { dial, sendMany } = await connect({ roundTripMs })
  await sendMany(2)
  await sendMany(count)
  expect(dial).toHaveBeenCalledTimes(sockets)
})

test.each(['/events', '/services/web/logs', '/containers/web/wait'])(
  'no request waits for %s',
  async (path) => {
    const { send } = await connect()
    void send(`${path}?hang`)
    expect(await send('/nodes')).toBe('ok')
  },
)

test('a stalled request delays others only briefly, and an aborted one still fails', async () => {
  const { send } = await connect()
  void send('/services?hang')
  const waiting = Promise.all([send('/nodes'), send('/nodes', { signal: AbortSignal.abort() })])
  vi.advanceTimersByTime(800)
  expect(await waiting).toMatchObject(['ok', { name: 'AbortError' }])
})

test('closing the agent fails a waiting request', async () => {
  const { agent, send } = await connect()
  void send('/services?hang')
  const waiting = send('/nodes')
  agent.destroy()
  expect(await waiting).toMatchObject({ code: 'link.lost' })
})

test('spare sockets outlast a minute, and the last one closes when requests stop', async () => {
  const { agent, send, sendMany } = await connect()
  vi.advanceTimersByTime(100_000)
  await sendMany(3, '/system/df')
  const countAfter = (ms: number): number => {
    vi.advanceTimersByTime(ms)
    return agent.countIdleSockets()
  }
  expect(countAfter(65_000)).toBe(3)
  await send('/nodes')
  expect([countAfter(30_000), countAfter(65_000)]).toEqual([1, 0])
})

test.each([
  ['GET', '/info', 0],
  ['GET', '/events', 1],
  ['POST', '/volumes/create', 1],
])('with a lender, %s %s opens %i sockets', async (method, path, sockets) => {
  const lender = await connect()
  await lender.send('/nodes')
  const { dial, send } = await connect({ lenders: new Set([lender.agent]) })
  expect(await send(path, { method })).toBe('ok')
  expect(dial).toHaveBeenCalledTimes(sockets)
})

test('a lender that has only streams is not used', async () => {
  const lender = await connect()
  void lender.send('/events?hang')
  const { dial, send } = await connect({ lenders: new Set([lender.agent]) })
  await send('/info')
  expect(dial).toHaveBeenCalledOnce()
})
