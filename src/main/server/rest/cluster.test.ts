// Tests the init, join, leave, unlock and join token routes over HTTP, with stub handlers.
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { AppError, type ErrorCode } from '../../../shared/errors.ts'
import { sampleConnection, sampleOperation } from '../../../testing/shared/samples.ts'
import type { WebHost } from '../webHost.ts'
import { askHost, startTestHost } from '../../../testing/server/webHostFixture.ts'

const joinToken = 'SWMTKN-1-0c913qln9zk116q6ai05mqwvcac0rp0s4ij2nddmd67745utsh-2qbr4ca7gvgxxt7tuc625zz3e'
const unlockKey = 'SWMKEY-1-7c37Cc8654o6p38HnroywCi19pllOnGtbdZEgtKxZu8'
const calls: { method: string; input: unknown }[] = []
let refusal: AppError | null = null
let keyRefusal: AppError | null = null

const operation = sampleOperation({ id: 'op1', connectionId: 'only', state: 'converged' })
const way = {
  role: 'worker',
  token: joinToken,
  address: '10.0.0.11:2377',
  command: `docker swarm join --token ${joinToken} 10.0.0.11:2377`,
}
const only = sampleConnection({ id: 'only' })
const answering = (method: string, answer: unknown) => (input: unknown) => {
  calls.push({ method, input })
  return refusal === null ? Promise.resolve(answer) : Promise.reject(refusal)
}
const handlers = {
  connections: { list: () => Promise.resolve([only]) },
  actions: { run: answering('actions.run', operation) },
  swarm: {
    joinToken: answering('swarm.joinToken', way),
    unlockKey: (input: unknown) =>
      keyRefusal === null
        ? answering('swarm.unlockKey', { key: unlockKey })(input)
        : Promise.reject(keyRefusal),
  },
}

let host: WebHost
beforeAll(async () => {
  host = await startTestHost(handlers)
})
afterAll(() => host.close())
beforeEach(() => {
  calls.length = 0
  refusal = null
  keyRefusal = null
})

const ask = (method: string, path: string, body?: unknown) =>
  askHost(host, method, `/api/swarm/${path}`, body)

describe('a valid request', () => {
  it.each([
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
    const answer = await ask('POST', path, body)
    expect(answer).toMatchObject({ status: 200, json: { success: true, data: { id: 'op1' } } })
    expect(calls).toMatchObject([{ method: 'actions.run', input: { connectionId: 'only', action } }])
  })

  it('returns the unlock key when it creates a swarm with autolock', async () => {
    const made = await ask('POST', 'init', { advertiseAddr: '10.0.0.11', autolock: true })
    expect(made.json).toEqual({ success: true, data: { ...operation, unlockKey } })
    expect(calls.map(({ method }) => method)).toEqual(['actions.run', 'swarm.unlockKey'])
    keyRefusal = new AppError('timeout', 'No answer.')
    expect(await ask('POST', 'init', { advertiseAddr: '10.0.0.11', autolock: true })).toMatchObject({
      status: 504,
      json: {
        error: 'The swarm was created, but its unlock key could not be read. No answer.',
        hint: expect.stringContaining('docker swarm unlock-key'),
      },
    })
  })

  it('returns the join token and the join command for a role', async () => {
    expect((await ask('GET', 'join-token/worker')).json).toEqual({ success: true, data: way })
    expect(calls).toEqual([{ method: 'swarm.joinToken', input: { connectionId: 'only', role: 'worker' } }])
  })

  it('returns the new token and the operation after a rotation', async () => {
    const answer = await ask('POST', 'join-token/worker/rotate')
    expect(answer.json).toEqual({ success: true, data: { ...way, operation } })
    expect(calls.map(({ method }) => method)).toEqual(['actions.run', 'swarm.joinToken'])
    expect(calls[0]?.input).toMatchObject({ action: { kind: 'swarm.rotateToken', role: 'worker' } })
  })
})

describe('an invalid request', () => {
  it.each([
    ['POST', 'init', {}, 'advertiseAddr'],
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
    const answer = await ask(method, path, body)
    expect(answer).toMatchObject({ status: 400, json: { success: false, code: 'input.invalid', field } })
    expect(JSON.stringify(answer.json)).not.toContain(joinToken)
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
  refusal = new AppError(code, 'It was so.')
  expect(await ask('POST', 'leave', {})).toMatchObject({ status, json: { code, error: 'It was so.' } })
})
