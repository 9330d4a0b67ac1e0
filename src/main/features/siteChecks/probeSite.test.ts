import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { probeSite } from './probeSite.ts'
import { probeThroughSsh } from './probeThroughSsh.ts'

const signal = new AbortController().signal
const loopback = { resolve: async () => ({ address: '127.0.0.1', family: 4 }) }

/** @param status the HTTP status to respond with, or null to get the URL of a closed port */
const startSite = (status: number | null, body = ''): Promise<string> =>
  startServer(
    status === null
      ? null
      : (request, response) => {
          const isExpected =
            request.url === '/shop' && request.headers.host?.startsWith('shop.example.com:') === true
          response.writeHead(isExpected ? status : 400, { location: 'http://other.test/' }).end(body)
        },
  )

async function startServer(respond: RequestListener | null): Promise<string> {
  const server = createServer(respond ?? undefined).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const address: AddressInfo | string | null = server.address()
  if (address === null || typeof address === 'string') throw new Error('no port')
  if (respond === null) server.close()
  else onTestFinished(() => void server.close())
  return `http://shop.example.com:${address.port}/shop`
}

test("requests the domain at its resolved address and recognizes Traefik's 404", async () => {
  const response = { kind: 'answer', address: '127.0.0.1', certificate: null, responseMs: expect.any(Number) }
  expect(await probeSite(await startSite(200), loopback, signal)).toEqual({
    ...response,
    code: 200,
    isPlain404: false,
  })
  expect(await probeSite(await startSite(404, '404 page not found\n'), loopback, signal)).toEqual({
    ...response,
    code: 404,
    isPlain404: true,
  })
  expect(await probeSite(await startSite(404, 'No such shop'), loopback, signal)).toMatchObject({
    isPlain404: false,
  })
})

test('distinguishes a missing record, a DNS failure and a closed port', async () => {
  const failing = (code: string) => ({
    resolve: () => Promise.reject(Object.assign(new Error(code), { code })),
  })
  expect(await probeSite('https://shop.example.com', failing('ENOTFOUND'), signal)).toEqual({
    kind: 'noRecord',
  })
  expect(await probeSite('https://shop.example.com', failing('EAI_AGAIN'), signal)).toEqual({ kind: 'dns' })
  expect(await probeSite(await startSite(null), loopback, signal)).toEqual({
    kind: 'refused',
    address: '127.0.0.1',
  })
})

test('follows redirects only on the same host', async () => {
  const probeRedirect = async (location: string) =>
    probeSite(
      await startServer((_, response) => response.writeHead(302, { location }).end()),
      loopback,
      signal,
    )
  expect(await probeRedirect(await startSite(500))).toMatchObject({ code: 500 })
  expect(await probeRedirect('/shop')).toMatchObject({ code: 302, isRedirectLoop: true })
  const closed = await startSite(null)
  expect(await probeRedirect(closed)).toMatchObject({ kind: 'refused', port: new URL(closed).port })
  expect(await probeSite(await startSite(302), loopback, signal)).toMatchObject({ code: 302 })
})

test('does not mistake a cookie check for a redirect loop', async () => {
  const url = await startServer(({ headers }, response) =>
    response
      .writeHead(headers.cookie === 'seen=1' ? 200 : 302, {
        location: '/shop',
        'set-cookie': 'seen=1; Path=/',
      })
      .end(),
  )
  expect(await probeSite(url, loopback, signal)).toMatchObject({ code: 200 })
})

test('validates the address that the name resolves to', async () => {
  expect(await probeSite(await startSite(200), { ...loopback, blocksLoopback: true }, signal)).toEqual({
    kind: 'blocked',
  })
})

test('does not blame the site if the SSH server prohibits forwarding', async () => {
  const probe = async (status: number | null, reason: number, message: string) => {
    const fail = () =>
      Promise.reject(new Error('failed', { cause: Object.assign(new Error(message), { reason }) }))
    return (await probeThroughSsh({ shell: fail, connect: fail }, await startSite(status), loopback, signal))
      .kind
  }
  expect(await probe(null, 1, 'open failed')).toBe('offline')
  expect(await probe(200, 1, 'open failed')).toBe('answer')
  expect(await probe(null, 2, 'Connection refused')).toBe('refused')
})
