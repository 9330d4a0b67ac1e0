// Tests the init, join, leave, unlock and join token routes over HTTP, with stub handlers.
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { AppError, type ErrorCode } from '#shared/errors.ts'
import { sampleConnection, sampleOperation } from '#testing/shared/samples.ts'
import type { WebHost } from '../webServer.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'

const joinToken = 'SWMTKN-1-0c913qln9zk116q6ai05mqwvcac0rp0s4ij2nddmd67745utsh-2qbr4ca7gvgxxt7tuc625zz3e'
const unlockKey = 'SWMKEY-1-7c37Cc8654o6p38HnroywCi19pllOnGtbdZEgtKxZu8'
const calls: { method: string; input: unknown }[] = []
let handlerError: AppError | null = null
let unlockKeyError: AppError | null = null

const operation = sampleOperation({ id: 'op1', connectionId: 'only', state: 'converged' })
const joinInfo = {
  role: 'worker',
  token: joinToken,
  address: '10.0.0.11:2377',
  command: `docker swarm join --token ${joinToken} 10.0.0.11:2377`,
}
const only = sampleConnection({ id: 'only' })
const stubMethod = (method: string, response: unknown) => (input: unknown) => {
  calls.push({ method, input })
  return handlerError === null ? Promise.resolve(response) : Promise.reject(handlerError)
}
const handlers = {
  connections: { list: () => Promise.resolve([only]) },
  actions: { run: stubMethod('actions.run', operation) },
  swarm: {
    joinToken: stubMethod('swarm.joinToken', joinInfo),
    unlockKey: (input: unknown) =>
      unlockKeyError === null
        ? stubMethod('swarm.unlockKey', { key: unlockKey })(input)
        : Promise.reject(unlockKeyError),
  },
}

let host: WebHost
beforeAll(async () => {
  host = await startTestHost(handlers)
})
afterAll(() => host.close())
beforeEach(() => {
  calls.length = 0
  handlerError = null
  unlockKeyError = null
})

const request = (method: string, path: string, body?: unknown) =>
  sendRequest(host, method, `/api/swarm/${path}`, body)

describe('a valid request', () => {
  it.each([
    ['init', {}, { kind: 'swarm.init', listenAddr: '0.0.0.0:2377', autolock: false, availability: 'active' }],
    [
      'init',
      { advertiseAddr: '10.0.0.11', dataPathPort: 4790 },
      {
        kind: 'swarm.init',
        advertiseAddr: '10.0.0.11',
        listenAddr: '0.0.0.0:2377',
        dataPathPort: 4790,
        autolock: false,
        availability: 'active',
      },
    ],
    [
      'join',
      { remoteAddrs: ['10.0.0.11:2377', '10.0.0.12'], joinToken },
      {
        kind: 'swarm.join',
        remoteAddrs: ['10.0.0.11:2377', '10.0.0.12'],
        joinToken,
        listenAddr: '0.0.0.0:2377',
        availability: 'active',
      },
    ],
    [
      'join',
      { remoteAddrs: '10.0.0.11', joinToken, advertiseAddr: 'eth1' },
      { kind: 'swarm.join', remoteAddrs: ['10.0.0.11'], joinToken, advertiseAddr: 'eth1' },
    ],
    ['leave', {}, { kind: 'swarm.leave', force: false }],
    ['leave', { force: true }, { kind: 'swarm.leave', force: true }],
    ['unlock', { key: 'SWMKEY-1-abc' }, { kind: 'swarm.unlock', key: 'SWMKEY-1-abc' }],
    ['unlock', {}, { kind: 'swarm.unlock' }],
  ])('POST /%s %j runs the action', async (path, body, action) => {
    const response = await request('POST', path, body)
    expect(response).toMatchObject({ status: 200, json: { success: true, data: { id: 'op1' } } })
    expect(calls).toMatchObject([{ method: 'actions.run', input: { connectionId: 'only', action } }])
  })

  it('returns the unlock key when it creates a swarm with autolock', async () => {
    const created = await request('POST', 'init', { advertiseAddr: '10.0.0.11', autolock: true })
    expect(created.json).toEqual({ success: true, data: { ...operation, unlockKey } })
    expect(calls.map(({ method }) => method)).toEqual(['actions.run', 'swarm.unlockKey'])
    unlockKeyError = new AppError('timeout', 'No answer.')
    expect(await request('POST', 'init', { advertiseAddr: '10.0.0.11', autolock: true })).toMatchObject({
      status: 504,
      json: {
        error: 'The swarm was created, but its unlock key could not be read. No answer.',
        hint: expect.stringContaining('docker swarm unlock-key'),
      },
    })
  })

  it('returns the join token and the join command for a role', async () => {
    expect((await request('GET', 'join-token/worker')).json).toEqual({ success: true, data: joinInfo })
    expect(calls).toEqual([{ method: 'swarm.joinToken', input: { connectionId: 'only', role: 'worker' } }])
  })

  it('returns the new token and the operation after a rotation', async () => {
    const response = await request('POST', 'join-token/worker/rotate')
    expect(response.json).toEqual({ success: true, data: { ...joinInfo, operation } })
    expect(calls.map(({ method }) => method)).toEqual(['actions.run', 'swarm.joinToken'])
    expect(calls[0]?.input).toMatchObject({ action: { kind: 'swarm.rotateToken', role: 'worker' } })
  })
})

describe('an invalid request', () => {
  it.each([
    ['POST', 'init', { advertiseAddr: '' }, 'advertiseAddr'],
    ['POST', 'init', { advertiseAddr: '10.0.0.11/24' }, 'advertiseAddr'],
    ['POST', 'init', { advertiseAddr: '10.0.0.11', dataPathPort: 80 }, 'dataPathPort'],
    ['POST', 'join', { joinToken }, 'remoteAddrs'],
    ['POST', 'join', { joinToken, remoteAddrs: [] }, 'remoteAddrs'],
    ['POST', 'join', { joinToken: 'nonsense', remoteAddrs: ['10.0.0.11'] }, 'joinToken'],
    ['POST', 'leave', { force: 'yes' }, 'force'],
    ['POST', 'unlock', { key: 'nonsense' }, 'key'],
    ['GET', 'join-token/boss', undefined, 'role'],
    ['POST', 'join-token/boss/rotate', {}, 'role'],
  ])('%s /%s %j is rejected at the invalid field', async (method, path, body, field) => {
    const response = await request(method, path, body)
    expect(response).toMatchObject({ status: 400, json: { success: false, code: 'input.invalid', field } })
    expect(JSON.stringify(response.json)).not.toContain(joinToken)
    expect(calls).toEqual([])
  })
})

it.each([
  ['connection.readOnly', 403],
  ['swarm.already', 409],
  ['swarm.none', 409],
  ['swarm.notManager', 409],
  ['swarm.locked', 409],
  ['swarm.lastManager', 409],
  ['swarm.quorumAtRisk', 409],
  ['swarm.oldAddress', 409],
  ['swarm.tokenRefused', 400],
  ['swarm.unlockKeyWrong', 400],
  ['swarm.noQuorum', 502],
  ['nodeLink.none', 409],
  ['nodeLink.otherMachine', 409],
  ['host.rootNeeded', 502],
  ['host.commandFailed', 502],
  ['host.noShell', 502],
  ['setup.notFound', 404],
  ['setup.running', 409],
  ['setup.notReady', 409],
  ['backup.notFound', 404],
  ['backup.damaged', 409],
] satisfies [ErrorCode, number][])('%s has status %i', async (code, status) => {
  handlerError = new AppError(code, 'It was so.')
  expect(await request('POST', 'leave', {})).toMatchObject({ status, json: { code, error: 'It was so.' } })
})
