import { describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { CommandEnded } from '../ssh/channelSocket.ts'
import { isLeaderless } from '../state/leaderElection.ts'
import { toSwarmError } from './swarmError.ts'
import { toAppError } from './toAppError.ts'

const apiError = (statusCode: number, message: string): Error =>
  Object.assign(new Error(`(HTTP code ${statusCode}) unexpected - ${message} `), {
    statusCode,
    reason: 'x',
    json: { message },
  })
const systemError = (code: string, message = code): Error => Object.assign(new Error(message), { code })

describe('a Docker API error', () => {
  it.each([
    [404, 'service web not found', 'engine.notFound'],
    [409, 'name conflicts with an existing object', 'engine.conflict'],
    [400, 'invalid mount', 'engine.invalid'],
    [500, 'rpc error: code = Unknown desc = update out of sequence', 'engine.conflict'],
    [500, 'something broke', 'engine.failed'],
    [412, 'the precondition does not hold', 'engine.invalid'],
    [429, 'too many requests', 'engine.failed'],
    [
      503,
      'This node is not a swarm manager. Use "docker swarm init" or "docker swarm join" to connect this node to swarm and try again.',
      'swarm.none',
    ],
    [
      503,
      "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. Please run this command on a manager node or promote the current node to a manager.",
      'swarm.notManager',
    ],
    [
      503,
      'Swarm is encrypted and needs to be unlocked before it can be used. Please use "docker swarm unlock" to unlock it.',
      'swarm.locked',
    ],
    [
      500,
      "rpc error: code = Unknown desc = The swarm does not have a leader. It's possible that too few managers are online.",
      'swarm.noQuorum',
    ],
    [500, 'rpc error: code = Unknown desc = raft: no elected cluster leader', 'swarm.noQuorum'],
    [
      500,
      'Could not attach to network shop: rpc error: code = Unknown desc = The swarm does not have a leader.',
      'swarm.noQuorum',
    ],
    [503, 'This node is not part of a swarm', 'swarm.none'],
    [
      400,
      "rpc error: code = FailedPrecondition desc = can't remove member from the raft: this would result in a loss of quorum",
      'engine.invalid',
    ],
    [400, 'client version 1.40 is too old. Minimum supported API version is 1.44', 'docker.tooNew'],
    [400, 'client version 1.52 is too new. Maximum supported API version is 1.41', 'docker.tooOld'],
  ])('%d %s is %s', (status, text, code) => {
    const error = toAppError(apiError(status, text), 'Scaling web')
    expect(error).toMatchObject({ code, details: { status } })
    expect(error.message.startsWith(`Scaling web: ${text}`)).toBe(true)
    // docker-modem does not parse the response of a stream request.
    const streamError = Object.assign(apiError(status, text), { json: null, reason: undefined })
    expect(toAppError(streamError, 'Scaling web')).toMatchObject({ code, message: error.message })
  })
  it.each([
    'quorum',
    'DeadlineExceeded',
    'no leader',
    'swarm is locked',
    'not a swarm manager',
    'The swarm does not have a leader',
    'client version 2 is too new',
    'update out of sequence',
    'code = DeadlineExceeded',
    'it is ambiguous',
  ])('is not classified by the object name “%s”', (name) => {
    const errors = [
      apiError(404, `network ${name} not found`),
      apiError(409, `network with name ${name} already exists`),
      apiError(500, `failed to create endpoint on network ${name}: no free addresses`),
    ].map((error) => toSwarmError(error, `network ${name}`))
    expect(errors.map(({ code }) => code)).toEqual(['engine.notFound', 'engine.conflict', 'engine.failed'])
    expect(errors.filter(isLeaderless)).toEqual([])
  })
  it('with status 403 is not retryable and mentions socket proxies', () => {
    const error = toAppError(apiError(403, 'forbidden by administrative rules'), 'Creating the network')
    expect(error).toMatchObject({ code: 'engine.invalid', retryable: false })
    expect(error.hint).toContain('socket proxy')
  })
  it('without a message falls back to the status code', () => {
    expect(toAppError({ statusCode: 502, reason: null, json: 'gateway' }, 'Reading nodes').message).toBe(
      'Reading nodes: HTTP status 502.',
    )
  })
})

describe('a transport error', () => {
  it.each([
    [systemError('ECONNRESET', 'socket hang up'), 'link.lost'],
    [new Error('Not connected'), 'link.lost'],
    [new Error('(SSH) Channel open failure: open failed'), 'link.lost'],
    [new CommandEnded(0, ''), 'link.lost'],
    [new CommandEnded(1, 'error while Copy (stream to stdout): connection reset by peer'), 'link.lost'],
    [systemError('ECONNREFUSED'), 'docker.notRunning'],
    [new CommandEnded(1, 'Cannot connect to the Docker daemon'), 'docker.notRunning'],
    [systemError('EACCES'), 'docker.permission'],
    [systemError('HPE_INVALID_CONSTANT'), 'docker.notAnEngine'],
    [new DOMException('stop', 'AbortError'), 'cancelled'],
    [new DOMException('late', 'TimeoutError'), 'timeout'],
    [new Error('what'), 'internal'],
    ['a string', 'internal'],
  ])('%s is %s', (thrown, code) => {
    expect(toAppError(thrown, 'Reading nodes').code).toBe(code)
  })
  it('is returned unchanged if it is an AppError, even a wrapped one', () => {
    const appError = new AppError('ssh.unreachable', 'x')
    expect(toAppError(appError, 'y')).toBe(appError)
    expect(toAppError(new Error('wrapped', { cause: appError }), 'y')).toBe(appError)
  })
})
