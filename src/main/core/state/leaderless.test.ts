import { expect, it } from 'vitest'
import { AppError } from '../../../shared/errors.ts'
import { isLeaderless, patiently } from './leaderless.ts'
import { swarmError } from '../docker/swarmError.ts'

const signal = new AbortController().signal
const refused = (words: string): AppError =>
  swarmError(Object.assign(new Error(words), { statusCode: 503, json: { message: words } }), 'the nodes')
const noAnswer = 'rpc error: code = DeadlineExceeded desc = context deadline exceeded'

it('distinguishes a manager that is still starting from a host outside a swarm', () => {
  const start = 'This node is not a swarm manager.'
  const preparing = refused(`${start} Manager is being prepared or has trouble connecting to the cluster.`)
  expect(isLeaderless(preparing)).toBe(true)
  expect(preparing.message).toBe('This manager is still starting, or does not reach the other managers.')
  const outside = refused(`${start} Use "docker swarm init" or "docker swarm join".`)
  expect(isLeaderless(outside)).toBe(false)
  expect(outside.code).toBe('swarm.none')
})

it('a manager timeout has a readable message and is retryable', () => {
  const failure = refused(noAnswer)
  expect(failure).toMatchObject({ code: 'timeout', retryable: true })
  expect(failure.message).toBe('The engine gave up on the nodes: no answer came in time.')
  expect(isLeaderless(failure)).toBe(true)
  const elsewhere = new AppError('docker.unreachable', 'No manager answered this machine in time.', {
    cause: new Error(noAnswer),
  })
  expect(isLeaderless(elsewhere)).toBe(false)
})

it('retries a request until there is a leader or the timeout passes', async () => {
  let asked = 0
  const ask = async (): Promise<string> => {
    asked += 1
    if (asked < 3) throw refused(noAnswer)
    return 'the nodes'
  }
  expect(await patiently(ask, signal)).toBe('the nodes')
  expect(asked).toBe(3)
  const never = (): Promise<never> => Promise.reject(refused(noAnswer))
  await expect(patiently(never, signal, 0)).rejects.toMatchObject({ code: 'timeout' })
  const other = (): Promise<never> => Promise.reject(new AppError('swarm.none', 'Not part of a swarm.'))
  await expect(patiently(other, signal)).rejects.toMatchObject({ code: 'swarm.none' })
})
