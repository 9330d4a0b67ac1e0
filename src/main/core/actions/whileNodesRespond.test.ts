import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { pause } from '#shared/util/pause.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { byId, nodeOf } from '#testing/services/swarmFixtures.ts'
import { AppError } from '#shared/errors.ts'
import { emptyClusterState } from '../state/clusterState.ts'
import { runToEnd } from './steps.ts'
import { whileNodesRespond } from './whileNodesRespond.ts'
import { withProgress } from './withProgress.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { connected } from '#testing/state/samples.ts'

const WORK_MS = 600_000

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }))
afterEach(() => void vi.useRealTimers())

test.each([
  ['slow work on a healthy node', true, 'ready', true, 'done after 600 s'],
  ['a node that is down', false, 'down', true, 'node2 is down. after 2 s'],
  ['a node without a connection', false, 'ready', true, 'node2 is not responding. after 32 s'],
  ['an outage of the whole cluster', false, 'ready', false, 'done after 600 s'],
] as const)('%s', async (_, responds, nodeState, isClusterUp, expected) => {
  const fake = await fakeEngine(() => undefined)
  await fake.close()
  const node = nodeOf('node2', { id: 'n2', state: nodeState })
  const state = {
    ...emptyClusterState(connected),
    nodes: byId([node]),
    problem: isClusterUp ? null : new AppError('timeout', 'No leader.').toData(),
  }
  const nodeHost = async () =>
    responds ? fakeHost({ engine: fake.engine }) : Promise.reject(new Error('lost'))
  const startedAt = performance.now()
  const result = runToEnd(
    whileNodesRespond([node], { nodeHost }, { state: () => state }, new AbortController().signal, (signal) =>
      withProgress(() => pause(WORK_MS, signal)),
    ),
  )
    .then(
      () => 'done',
      (error: Error) => error.message,
    )
    .then((text) => `${text} after ${(performance.now() - startedAt) / 1000} s`)
  await vi.advanceTimersByTimeAsync(WORK_MS)
  expect(await result).toBe(expected)
})
