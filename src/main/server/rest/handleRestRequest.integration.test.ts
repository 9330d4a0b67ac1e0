// Tests routing, envelopes, statuses and validation over HTTP, with stub handlers that record their calls.
import { request as httpRequest } from 'node:http'
import { connect } from 'node:net'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { sampleConnection, sampleOperation, sampleService } from '#testing/shared/samples.ts'
import type { WebHost } from '../webServer.ts'
import { sendRequest, startTestHost, token } from '#testing/server/webHostFixture.ts'

type Calls = { method: string; input: unknown; via: string; signal: AbortSignal }[]
const calls: Calls = []
/** Overrides a handler's default result. */
const overrides = new Map<string, () => unknown>()

const connectionNamed = (id: string) => sampleConnection({ id, name: id })

const operation = sampleOperation({ id: 'op1', connectionId: 'only' })

const defaultResults: Record<string, () => unknown> = {
  'connections.list': () => [connectionNamed('only')],
  'connections.get': () => connectionNamed('only'),
  'connections.add': () => connectionNamed('new'),
  'connections.update': () => connectionNamed('only'),
  'connections.remove': () => undefined,
  'connections.test': () => ({
    via: 'socket',
    latencyMs: 1,
    engineVersion: '28.5.0',
    apiVersion: '1.51',
    nodeName: 'node1',
    swarm: 'manager',
    swarmId: 'x',
  }),
  'services.list': () => [],
  'nodes.list': () => [],
  'cluster.networks': () => [],
  'cluster.events': () => [],
  'stacks.list': () => [],
  'services.tasks': () => [],
  'services.get': () => sampleService(),
  'actions.run': () => operation,
}

const stubDomain = (name: string, verbs: readonly string[]) =>
  Object.fromEntries(
    verbs.map((verb) => [
      verb,
      (input: unknown, context: { signal: AbortSignal; caller: { via: string } }) => {
        const method = `${name}.${verb}`
        calls.push({ method, input, via: context.caller.via, signal: context.signal })
        const result = (overrides.get(method) ?? defaultResults[method])?.()
        return verb === 'read' ? result : Promise.resolve(result)
      },
    ]),
  )

const handlers = {
  app: stubDomain('app', ['info']),
  connections: stubDomain('connections', ['list', 'get', 'add', 'update', 'remove', 'test']),
  cluster: stubDomain('cluster', ['info', 'health', 'singlePoints', 'statistics', 'networks', 'events']),
  nodes: stubDomain('nodes', ['list', 'get', 'failure']),
  services: stubDomain('services', ['list', 'get', 'tasks']),
  stacks: stubDomain('stacks', ['list', 'get']),
  logs: stubDomain('logs', ['read', 'search']),
  actions: stubDomain('actions', ['run', 'get']),
}

let host: WebHost
const logEntries: unknown[] = []
beforeAll(async () => {
  host = await startTestHost(handlers, {
    assets: (path) =>
      path.startsWith('/assets/')
        ? null
        : { body: Buffer.from('<p>page'), headers: { 'content-type': 'text/html' } },
    log: (level, message, details) => logEntries.push([level, message, details]),
  })
})
afterAll(() => host.close())
beforeEach(() => {
  calls.length = 0
  logEntries.length = 0
  overrides.clear()
})

const request = (method: string, path: string, body?: unknown, headers?: Record<string, string>) =>
  sendRequest(host, method, path, body, headers)
const lastCall = () => calls.at(-1)

describe('a valid request', () => {
  it('gets the success envelope, with a count for lists', async () => {
    const list = await request('GET', '/api/connections')
    expect(list.status).toBe(200)
    expect(list.json).toEqual({ success: true, data: [connectionNamed('only')], count: 1 })
    const one = await request('GET', '/api/connections/only')
    expect(one.json).toEqual({ success: true, data: connectionNamed('only') })
    expect((await request('DELETE', '/api/connections/only')).json).toEqual({ success: true, data: null })
  })

  it('returns the complete list when it is streamed in chunks', async () => {
    const ids = Array.from({ length: 250 }, (_, index) => `größe-${index}`)
    overrides.set('services.list', () => ids.map((id) => sampleService({ id })))
    const { json } = await request('GET', '/api/swarm/services')
    expect(json).toMatchObject({ success: true, count: 250, data: ids.map((id) => ({ id })) })
  })

  it('paginates a list', async () => {
    overrides.set('services.list', () =>
      ['a', 'b', 'c'].map((id) => sampleService({ id, name: `the ${id}` })),
    )
    const page = async (query: string) => {
      const { data, count, next } = (await request('GET', `/api/swarm/services${query}`)).json ?? {}
      return [Array.isArray(data) && data.map(({ id }: { id: string }) => id).join(), count, next]
    }
    expect(await page('')).toEqual(['a,b,c', 3, undefined])
    expect(await page('?limit=2')).toEqual(['a,b', 2, 'b'])
    expect(await page('?limit=2&after=b')).toEqual(['c', 1, undefined])
    expect(await page('?after=a')).toEqual(['b,c', 2, undefined])
  })

  it.each([
    ['POST', '/services/web/scale', { replicas: 3 }, { kind: 'service.scale', service: 'web', replicas: 3 }],
    [
      'PUT',
      '/services/web/image',
      { image: 'nginx:1.28' },
      { kind: 'service.image', service: 'web', image: 'nginx:1.28' },
    ],
    [
      'PATCH',
      '/services/web',
      { changes: [{ field: 'env', name: 'LOG', to: 'debug' }] },
      { kind: 'service.edit', service: 'web', changes: [{ field: 'env', name: 'LOG', to: 'debug' }] },
    ],
    ['POST', '/services/web/rollback', undefined, { kind: 'service.rollback', service: 'web' }],
    ['POST', '/services/web/restart', undefined, { kind: 'service.restart', service: 'web' }],
    ['DELETE', '/services/my%2Fweb', undefined, { kind: 'service.remove', service: 'my/web' }],
    [
      'PUT',
      '/nodes/n1/availability',
      { availability: 'drain' },
      { kind: 'node.availability', node: 'n1', availability: 'drain' },
    ],
    [
      'PUT',
      '/nodes/n1/labels',
      { labels: { disk: 'ssd' } },
      { kind: 'node.labels', node: 'n1', labels: { disk: 'ssd' } },
    ],
    ['PUT', '/nodes/n1/role', { role: 'manager' }, { kind: 'node.role', role: 'manager', force: false }],
    [
      'PUT',
      '/nodes/n1/role',
      { role: 'worker', force: true },
      { kind: 'node.role', node: 'n1', force: true },
    ],
  ])('%s /api/swarm%s runs the action with a REST caller', async (method, path, body, action) => {
    const result = await request(method, `/api/swarm${path}`, body)
    expect(result.json).toMatchObject({ success: true, data: { id: 'op1' } })
    expect(lastCall()).toMatchObject({
      method: 'actions.run',
      via: 'rest',
      input: { connectionId: 'only', action },
    })
  })

  it.each([
    ['n1', 'n1', false],
    ['n1?force=true', 'n1', true],
    ['n1?force', 'n1', true],
    ['n1?force=0', 'n1', false],
  ])('DELETE /api/swarm/nodes/%s responds when the node has been removed', async (path, node, force) => {
    overrides.set('actions.get', () => ({ ...operation, state: 'converged' }))
    const result = await request('DELETE', `/api/swarm/nodes/${path}`)
    expect(result).toMatchObject({ status: 200, json: { success: true, data: { state: 'converged' } } })
    expect(calls.filter(({ method }) => method.startsWith('actions.'))).toMatchObject([
      { method: 'actions.run', via: 'rest', input: { action: { kind: 'node.remove', node, force } } },
      { method: 'actions.get', input: { operationId: 'op1' } },
    ])
  })

  it('creates a service from a draft, with default values', async () => {
    const result = await request('POST', '/api/swarm/services', {
      name: 'web',
      image: 'nginx:1.27',
      mode: { kind: 'replicated', replicas: 2 },
    })
    expect(result.status).toBe(201)
    expect(lastCall()?.input).toMatchObject({
      action: { kind: 'service.create', draft: { name: 'web', env: [] } },
    })
  })

  it('passes the other routes to their handlers', async () => {
    for (const path of ['services', 'nodes', 'networks', 'events?limit=5', 'stacks', 'services/web/tasks']) {
      const result = await request('GET', `/api/swarm/${path}`)
      expect([path, result.json]).toEqual([path, { success: true, data: [], count: 0 }])
    }
    expect((await request('POST', '/api/connections/only/test')).json).toMatchObject({
      data: { swarm: 'manager' },
    })
    expect((await request('PATCH', '/api/connections/only', { readOnly: true })).status).toBe(200)
    expect(lastCall()?.input).toEqual({ id: 'only', readOnly: true })
  })

  it('selects the connection with ?connection=ID', async () => {
    await request('GET', '/api/swarm/services?connection=c7')
    expect(calls).toMatchObject([{ method: 'services.list', input: { connectionId: 'c7' } }])
  })
})

describe('an invalid request', () => {
  it('with a missing or wrong token gets 401 and reaches no handler', async () => {
    for (const authorization of ['', 'Bearer nonsense', `Basic ${token}`, token]) {
      const result = await request('GET', '/api/connections', undefined, { authorization })
      expect(result.status).toBe(401)
      expect(result.json).toMatchObject({ success: false, code: 'rpc.forbidden' })
    }
    expect((await request('GET', '/metrics', undefined, { authorization: '' })).status).toBe(401)
    expect((await request('GET', '/api/nothing', undefined, { authorization: '' })).status).toBe(401)
    expect(
      (await request('GET', `/api/connections?token=${token}`, undefined, { authorization: '' })).status,
    ).toBe(401)
    expect(calls).toEqual([])
  })

  it('with an unknown Host or Origin gets 403', async () => {
    const foreign: Record<string, string>[] = [
      { host: 'evil.example:80' },
      { origin: 'http://evil.example' },
      { origin: 'null' },
    ]
    for (const headers of foreign) {
      expect(await rawStatus('/api/connections', { authorization: `Bearer ${token}`, ...headers })).toBe(403)
    }
    expect(await rawStatus('/', { host: 'evil.example' })).toBe(403)
    expect(await rawStatus('/', { host: 'localhost:9999' })).toBe(200)
    expect(calls).toEqual([])
  })

  it.each([
    ['POST', '/api/swarm/services/web/scale', { replicas: -1 }, 'replicas'],
    ['POST', '/api/swarm/services/web/scale', { replicas: 1.5 }, 'replicas'],
    ['POST', '/api/swarm/services/web/scale', { replicas: 'x' }, 'replicas'],
    ['POST', '/api/swarm/services/web/scale', { replicas: 1e9 }, 'replicas'],
    ['POST', '/api/swarm/services/web/scale', {}, 'replicas'],
    ['PUT', '/api/swarm/services/web/image', { image: 'a b' }, 'image'],
    ['PUT', '/api/swarm/nodes/n1/availability', { availability: 'gone' }, 'availability'],
    ['PUT', '/api/swarm/nodes/n1/role', { role: 'boss' }, 'role'],
    ['PUT', '/api/swarm/nodes/n1/role', { role: 'worker', force: 'x' }, 'force'],
    ['DELETE', '/api/swarm/nodes/n1?force=maybe', undefined, 'force'],
    ['POST', '/api/swarm/services', { name: 'a/b', image: 'x', mode: { kind: 'global' } }, 'name'],
    ['POST', '/api/connections', { name: 'x', endpoint: { kind: 'local', socket: '' } }, 'endpoint.socket'],
    ['GET', '/api/swarm/services/web/logs?tail=x', undefined, 'tail'],
    ['GET', '/api/swarm/services/web/logs?since=yesterday', undefined, 'since'],
    ['PUT', '/api/swarm/nodes/n1/labels', { labels: { 'a b': 'c' } }, 'labels.a b'],
    ['GET', '/api/swarm/services/web/logs?tail=-1', undefined, 'tail'],
    ['GET', '/api/swarm/events?limit=0', undefined, 'limit'],
    ['GET', '/api/swarm/services?limit=0', undefined, 'limit'],
    ['GET', '/api/swarm/services?after=gone', undefined, 'after'],
  ])('%s %s %j is rejected at the invalid field', async (method, path, body, field) => {
    const result = await request(method, path, body)
    expect(result.status).toBe(400)
    expect(result.json).toMatchObject({ success: false, code: 'input.invalid', field })
    expect(result.json?.hint).not.toBe('')
    expect(calls.map((call) => call.method)).not.toContain('actions.run')
  })

  it('with a body that is not a JSON object or is too large gets an error response', async () => {
    for (const body of ['{', '[1]', '"x"', '1']) {
      expect((await request('POST', '/api/connections', body)).json).toMatchObject({ code: 'input.invalid' })
    }
    const large = await request('POST', '/api/connections', `{"name":"${'x'.repeat(1_200_000)}"}`)
    expect([large.status, large.json?.code]).toEqual([400, 'input.invalid'])
    expect((await request('GET', '/api/connections')).status).toBe(200)
  })

  it('for an unknown route or method gets 404 or 405', async () => {
    expect(await request('POST', '/api/swarm/explode', {})).toMatchObject({
      status: 404,
      json: { code: 'rest.unknownRoute' },
    })
    expect((await request('GET', '/api/swarm/services/%ff')).status).toBe(400)
    const wrong = await request('PUT', '/api/swarm/services/web')
    expect(wrong).toMatchObject({ status: 405, json: { code: 'rest.methodNotAllowed' } })
    expect(wrong.headers.get('allow')).toBe('GET, PATCH, DELETE')
    expect((await request('POST', '/')).status).toBe(405)
  })

  it('without ?connection fails unless exactly one connection exists', async () => {
    overrides.set('connections.list', () => [connectionNamed('a'), connectionNamed('b')])
    expect(await request('GET', '/api/swarm/services')).toMatchObject({
      status: 400,
      json: { code: 'connection.ambiguous' },
    })
    overrides.set('connections.list', () => [])
    expect((await request('GET', '/api/swarm/services')).status).toBe(404)
  })
})

describe('handler errors', () => {
  it.each(['draft.name', 'action.draft.name'])('an error at %s is reported at `name`', async (field) => {
    const taken = new AppError('engine.conflict', 'There is a service named web already.', { field })
    overrides.set('actions.run', () => Promise.reject(taken))
    const result = await request('POST', '/api/swarm/services', { name: 'web', image: 'nginx' })
    expect(result).toMatchObject({ status: 409, json: { code: 'engine.conflict', field: 'name' } })
  })

  it.each([
    ['connection.readOnly', 403],
    ['connection.notFound', 404],
    ['engine.notFound', 404],
    ['engine.conflict', 409],
    ['engine.failed', 502],
    ['ssh.unreachable', 502],
    ['docker.notRunning', 502],
    ['timeout', 504],
    ['cancelled', 503],
    ['rpc.disconnected', 503],
  ] as const)('%s has status %i', async (code, status) => {
    overrides.set('services.list', () => Promise.reject(new AppError(code, 'It was so.')))
    const result = await request('GET', '/api/swarm/services')
    expect(result.status).toBe(status)
    expect(result.json).toMatchObject({ success: false, error: 'It was so.', code })
  })

  it('an unknown host key comes with its fingerprint and is not saved', async () => {
    const hostKeyError = new AppError('ssh.hostKeyUnknown', 'Never met.', {
      details: { fingerprint: 'SHA256:abc' },
    })
    overrides.set('connections.test', () => Promise.reject(hostKeyError))
    const draft = { name: 'prod', endpoint: { kind: 'ssh', host: '10.0.0.1', user: 'root' } }
    const result = await request('POST', '/api/connections', draft)
    expect(result.status).toBe(502)
    expect(result.json).toMatchObject({ code: 'ssh.hostKeyUnknown', details: { fingerprint: 'SHA256:abc' } })
    expect(calls.map((call) => call.method)).toEqual(['connections.test'])

    overrides.set('connections.test', () => Promise.reject(new AppError('ssh.unreachable', 'Down.')))
    expect((await request('POST', '/api/connections', draft)).status).toBe(201)
  })

  it('the host field may include the user and the port', async () => {
    const endpoint = { kind: 'ssh', host: 'root@10.0.0.1:2222', jump: [{ host: 'ops@gate' }] }
    expect((await request('POST', '/api/connections', { name: 'prod', endpoint })).status).toBe(201)
    expect(calls.at(-1)?.input).toMatchObject({
      endpoint: {
        host: '10.0.0.1',
        port: 2222,
        user: 'root',
        jump: [{ host: 'gate', user: 'ops', port: 22 }],
      },
    })
  })

  it('an unexpected error is logged, and its message is not sent to the caller', async () => {
    overrides.set('services.list', () => Promise.reject(new Error('hunter2')))
    const result = await request('GET', '/api/swarm/services')
    expect(result.status).toBe(500)
    expect(result.text).not.toContain('hunter2')
    expect(logEntries).toHaveLength(1)
  })
})

describe('logs', () => {
  const line = (text: string) => ({
    seq: 1,
    at: '2026-01-01T00:00:00.000000001Z',
    stream: 'stdout',
    taskId: 't',
    serviceId: 's1',
    nodeId: 'n',
    text,
    cut: false,
  })

  it('are sent as text, with notes and truncated lines marked', async () => {
    overrides.set('logs.read', async function* () {
      yield { kind: 'lines', lines: [line('one'), { ...line('two'), cut: true }] }
      yield { kind: 'note', at: '2026-01-01T00:00:00.000Z', text: 'node3 is unreachable' }
      yield {
        kind: 'unreadable',
        serviceId: 's1',
        text: 'Docker keeps no logs.',
        command: 'docker service update',
      }
    })
    const result = await request('GET', '/api/swarm/services/web/logs?tail=10&since=15m')
    expect(result.text).toBe(
      'one\ntwo [cut at 1 MiB]\n# node3 is unreachable\n# Docker keeps no logs.\n# docker service update\n',
    )
    expect(result.headers.get('content-type')).toBe('text/plain; charset=utf-8')
    expect(lastCall()?.input).toEqual({
      connectionId: 'only',
      target: { kind: 'service', id: 's1' },
      follow: false,
      tail: 10,
      since: '15m',
    })
    const stamped = await request('GET', '/api/swarm/services/web/logs?timestamps=true')
    expect(stamped.text).toMatch(/^2026-01-01T00:00:00.000000001Z one\n/)
  })

  it('get a normal error response if they fail before the first line', async () => {
    // oxlint-disable-next-line require-yield
    overrides.set('logs.read', async function* () {
      throw new AppError('engine.notFound', 'There is no service web.')
    })
    expect(await request('GET', '/api/swarm/services/web/logs')).toMatchObject({
      status: 404,
      json: { code: 'engine.notFound' },
    })
  })

  it('stream with follow until the client disconnects, which aborts the handler', async () => {
    overrides.set('logs.read', async function* () {
      yield { kind: 'lines', lines: [line('first')] }
      await new Promise(() => {})
    })
    const controller = new AbortController()
    const response = await fetch(new URL('/api/swarm/services/web/logs?follow=true', host.address), {
      headers: { authorization: `Bearer ${token}` },
      signal: controller.signal,
    })
    const reader = response.body!.getReader()
    expect(new TextDecoder().decode((await reader.read()).value)).toBe('first\n')
    const { signal } = lastCall()!
    expect(signal.aborted).toBe(false)
    controller.abort()
    await new Promise((resolve) => signal.addEventListener('abort', resolve))
  })

  it('report a failure mid-stream and close the connection', async () => {
    overrides.set('logs.read', async function* () {
      yield { kind: 'lines', lines: [line('first')] }
      throw new AppError('link.lost', 'The connection was lost.')
    })
    const text = await request('GET', '/api/swarm/services/web/logs').then(
      (result) => result.text,
      () => 'interrupted',
    )
    expect(text).toMatch(/interrupted|# The connection was lost\./)
  })
})

it('survives a request that is not HTTP', async () => {
  await new Promise<void>((resolve) => {
    const socket = connect(host.port, '127.0.0.1', () => socket.end('NONSENSE\r\n\r\n'))
    socket.on('close', () => resolve())
    socket.resume()
  })
  expect((await request('GET', '/api/connections')).status).toBe(200)
})

/** Sends the request with node:http, because fetch cannot set the Host and Origin headers. */
function rawStatus(path: string, headers: Record<string, string>): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    httpRequest({ port: host.port, path, headers }, (response) => {
      response.resume()
      resolve(response.statusCode)
    })
      .on('error', reject)
      .end()
  })
}
