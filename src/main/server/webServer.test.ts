// Tests the browser host's pages and WebSocket transport over real sockets.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { request as httpRequest } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { WebSocket } from 'ws'
import { contract, type HandlerContext } from '#shared/contract/index.ts'
import { createClient } from '#shared/rpc/client.ts'
import { MAX_CLIENT_FRAME_LENGTH } from '#shared/rpc/frames.ts'
import { TransportListeners, type RpcTransport } from '#shared/rpc/transport.ts'
import { loadAssets } from './assets.ts'
import type { WebHost } from './webServer.ts'
import { sendRequest, startTestHost, token } from '#testing/server/webHostFixture.ts'
import { stub } from '#testing/stub.ts'

const signals: AbortSignal[] = []
const info = {
  version: '1.0.0',
  host: 'browser',
  platform: 'linux',
  user: 'ada',
  role: 'admin',
  since: '2026-01-01T10:00:00.000Z',
  dataDir: '/data',
  secrets: { persistent: false, reason: 'a test' },
}
const handlers = {
  app: { info: () => Promise.resolve(info) },
  connections: {
    list: (_input: void, { signal }: { signal: AbortSignal }) => {
      signals.push(signal)
      return new Promise(() => {})
    },
  },
}

let host: WebHost
let folder: string
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'swarmdeck-assets-'))
  mkdirSync(join(folder, 'assets'))
  writeFileSync(join(folder, 'index.html'), '<!doctype html><title>Swarmdeck</title>')
  writeFileSync(join(folder, 'assets', 'index-abc123.js'), 'export {}')
  host = await start()
})
afterAll(async () => {
  await host.close()
  rmSync(folder, { recursive: true })
})

const start = (startPage?: string): Promise<WebHost> =>
  startTestHost(handlers, {
    assets: loadAssets(folder),
    ...(startPage === undefined ? {} : { startPage }),
  })

/** Sends the path verbatim; fetch would normalize it. */
function get(path: string, headers: Record<string, string> = {}) {
  return new Promise<{ status: number; headers: Record<string, unknown>; body: string }>(
    (resolve, reject) => {
      httpRequest({ port: host.port, path, headers }, (response) => {
        const chunks: Buffer[] = []
        response.on('data', (chunk: Buffer) => chunks.push(chunk))
        response.on('end', () =>
          resolve({
            status: response.statusCode ?? 0,
            headers: response.headers,
            body: Buffer.concat(chunks).toString(),
          }),
        )
      })
        .on('error', reject)
        .end()
    },
  )
}

describe('a page', () => {
  it('is served at every path, with security headers and without caching', async () => {
    for (const path of ['/', '/c/prod/services/web.1', '/settings?x=1']) {
      const page = await get(path)
      expect([page.status, page.body]).toEqual([200, '<!doctype html><title>Swarmdeck</title>'])
      expect(page.headers).toMatchObject({
        'cache-control': 'no-cache',
        'x-content-type-options': 'nosniff',
        'x-frame-options': 'DENY',
        'referrer-policy': 'no-referrer',
      })
      expect(page.headers['content-security-policy']).toMatch(
        /default-src 'none'.*script-src 'self';.*connect-src 'self';.*frame-ancestors 'none'/,
      )
    }
  })

  it('has immutable assets', async () => {
    const asset = await get('/assets/index-abc123.js')
    expect(asset.headers).toMatchObject({
      'content-type': 'text/javascript; charset=utf-8',
      'cache-control': 'public, max-age=31536000, immutable',
    })
    expect((await get('/assets/index-old.js')).status).toBe(404)
  })

  it.each([
    '/assets/../../../../etc/passwd',
    '/assets/%2e%2e/%2e%2e/%2e%2e/etc/passwd',
    '/assets/..%2f..%2f..%2fetc%2fpasswd',
    '/assets/..\\..\\etc\\passwd',
    '//etc/passwd',
    '/%00',
  ])('never exposes a file outside the assets folder (%s)', async (path) => {
    const response = await get(path)
    expect(response.body).not.toContain('root:')
    expect([200, 404]).toContain(response.status)
  })

  it('redirects to the start page on a first visit, but not on a reload', async () => {
    const originalHost = host
    host = await start('/c/demo/overview')
    expect(await get('/')).toMatchObject({
      status: 302,
      headers: { location: '/?page=%2Fc%2Fdemo%2Foverview' },
    })
    expect((await get('/', { 'cache-control': 'max-age=0' })).status).toBe(200)
    await host.close()
    host = originalHost
  })
})

interface SocketOptions {
  readonly protocols?: string[]
  readonly headers?: Record<string, string>
  readonly path?: string
}
function openSocket({ protocols, headers = {}, path = '/wire' }: SocketOptions = {}): Promise<WebSocket> {
  return new Promise((resolve, reject) => {
    const chosen = protocols ?? ['swarmdeck', `swarmdeck.token.${token}`]
    const socket = new WebSocket(`ws://127.0.0.1:${host.port}${path}`, chosen, { headers })
    socket.on('open', () => resolve(socket))
    socket.on('error', reject)
    socket.on('unexpected-response', (_request, response) => reject(new Error(`${response.statusCode}`)))
  })
}
const closeCode = (socket: WebSocket): Promise<number> =>
  new Promise((resolve) => socket.on('close', (code) => resolve(code)))

function toTransport(socket: WebSocket): RpcTransport {
  const listeners = new TransportListeners()
  socket.on('message', (data: Buffer) => listeners.emitMessage(data.toString()))
  socket.on('close', () => listeners.emitClose('closed'))
  return {
    send: (frame) => socket.send(frame),
    onMessage: (listener) => listeners.onMessage(listener),
    onClose: (listener) => listeners.onClose(listener),
    close: () => socket.close(),
  }
}

it('ends a running request when its token is revoked', async () => {
  const { promise: revoke, resolve } = Promise.withResolvers<() => void>()
  const authenticate = (_token: string, _from: string, end: () => void) => {
    resolve(end)
    return { caller: { user: 'guest' }, leave: () => {} }
  }
  const server = await startTestHost(
    { connections: { list: () => new Promise(() => {}) } },
    { people: { authenticate } },
  )
  onTestFinished(() => server.close())
  const response = fetch(`${server.address}api/connections`, { headers: { authorization: 'Bearer guest' } })
  ;(await revoke)()
  await expect(response).rejects.toThrow('fetch failed')
})

describe('a WebSocket transport', () => {
  it('carries calls and never echoes the token', async () => {
    const socket = await openSocket()
    expect(socket.protocol).toBe('swarmdeck')
    expect(await createClient(contract, toTransport(socket)).app.info()).toEqual(info)
    socket.close()
  })

  it('aborts pending calls when the page disconnects', async () => {
    const socket = await openSocket()
    createClient(contract, toTransport(socket))
      .connections.list()
      .catch(() => {})
    while (signals.length === 0) await new Promise((resolve) => setTimeout(resolve, 5))
    const aborted = new Promise((resolve) => signals[0]?.addEventListener('abort', resolve))
    socket.terminate()
    await aborted
  })

  it.each([
    ['no token', { protocols: ['swarmdeck'] }, '401'],
    ['a wrong token', { protocols: ['swarmdeck', 'swarmdeck.token.nonsense'] }, '401'],
    ['the token in the URL', { protocols: ['swarmdeck'], path: `/wire?token=${token}` }, '401'],
    ['another origin', { headers: { origin: 'http://evil.example' } }, '403'],
    ['a sandboxed page', { headers: { origin: 'null' } }, '403'],
    ['an unknown host name', { headers: { host: 'evil.example' } }, '403'],
    ['another path', { path: '/other' }, '404'],
  ])('rejects %s', async (_label, options, status) => {
    await expect(openSocket(options)).rejects.toThrow(status)
  })

  it('accepts the same origin', async () => {
    const socket = await openSocket({ headers: { origin: `http://127.0.0.1:${host.port}` } })
    socket.close()
  })

  it('closes on malformed, binary or oversized frames, and the server keeps running', async () => {
    const frames: [string | Buffer, number][] = [
      ['nonsense', 1000],
      [Buffer.from('{}'), 1003],
      ['x'.repeat(MAX_CLIENT_FRAME_LENGTH + 1), 1009],
    ]
    for (const [frame, code] of frames) {
      const socket = await openSocket()
      const closed = closeCode(socket)
      socket.send(frame)
      expect([code, 1006]).toContain(await closed)
    }
    const socket = await openSocket()
    expect(await createClient(contract, toTransport(socket)).app.info()).toEqual(info)
    socket.close()
  })

  it('closes when the server closes', async () => {
    const originalHost = host
    host = await start()
    const closed = closeCode(await openSocket())
    await host.close()
    expect(await closed).toBe(1006)
    host = originalHost
  })
})

it('accepts a user’s name only with the owner’s token, and only as user@computer', async () => {
  const users: string[] = []
  const list = async (_: void, { caller }: HandlerContext) => {
    users.push(caller.user)
    return []
  }
  const people = { authenticate: () => ({ caller: { user: 'ci' }, leave: () => {} }) }
  const server = await startTestHost({ connections: { list } }, stub({ people }))
  onTestFinished(() => server.close())
  for (const [name, bearer] of [
    ['bob@laptop', token],
    ['a rule', token],
    ['bob@laptop', 'a-named-token'],
  ] as const)
    await sendRequest(server, 'GET', '/api/connections', undefined, {
      authorization: `Bearer ${bearer}`,
      'swarmdeck-user': btoa(name),
    })
  expect(users).toEqual(['bob@laptop', 'ada', 'ci'])
})
