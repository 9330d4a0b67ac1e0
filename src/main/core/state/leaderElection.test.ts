import { expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { isLeaderless, retryDuringElection } from './leaderElection.ts'
import { toSwarmError } from '../docker/swarmError.ts'

const signal = new AbortController().signal
const dockerError = (message: string): AppError =>
  toSwarmError(Object.assign(new Error(message), { statusCode: 503, json: { message } }), 'the nodes')
const deadlineExceeded = 'rpc error: code = DeadlineExceeded desc = context deadline exceeded'

it('distinguishes a manager that is still starting from a host outside a swarm', () => {
  const start = 'This node is not a swarm manager.'
  const preparing = dockerError(
    `${start} Manager is being prepared or has trouble connecting to the cluster.`,
  )
  expect(isLeaderless(preparing)).toBe(true)
  expect(preparing.message).toBe('This manager is still starting or cannot reach the other managers.')
  const outside = dockerError(`${start} Use "docker swarm init" or "docker swarm join".`)
  expect(isLeaderless(outside)).toBe(false)
  expect(outside.code).toBe('swarm.none')
})

it('a manager timeout has a readable message and is retryable', () => {
  const failure = dockerError(deadlineExceeded)
  expect(failure).toMatchObject({ code: 'timeout', retryable: true })
  expect(failure.message).toBe('Docker timed out on the request for the nodes.')
  expect(isLeaderless(failure)).toBe(true)
  const elsewhere = new AppError('docker.unreachable', 'No manager responded in time.', {
    cause: new Error(deadlineExceeded),
  })
  expect(isLeaderless(elsewhere)).toBe(false)
})

it('retries a request until there is a leader or the timeout passes', async () => {
  let attempts = 0
  const request = async (): Promise<string> => {
    attempts += 1
    if (attempts < 3) throw dockerError(deadlineExceeded)
    return 'the nodes'
  }
  expect(await retryDuringElection(request, signal)).toBe('the nodes')
  expect(attempts).toBe(3)
  const never = (): Promise<never> => Promise.reject(dockerError(deadlineExceeded))
  await expect(retryDuringElection(never, signal, 0)).rejects.toMatchObject({ code: 'timeout' })
  const other = (): Promise<never> => Promise.reject(new AppError('swarm.none', 'Not part of a swarm.'))
  await expect(retryDuringElection(other, signal)).rejects.toMatchObject({ code: 'swarm.none' })
})
