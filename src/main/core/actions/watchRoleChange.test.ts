import { afterEach, expect, test, vi } from 'vitest'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { watchRoleChange, withCertificateWait } from './watchRoleChange.ts'
import type { PollStatus } from './progressPoller.ts'

const never = new AbortController().signal
let fake: FakeEngine | undefined
afterEach(async () => {
  vi.useRealTimers()
  await fake?.close()
})

/** Tracks the promotion of node2. `after` advances the clock and polls once. */
async function followPromotion() {
  vi.useFakeTimers({ toFake: ['Date'] })
  const nodeStatus: { state: string; reachability?: string } = { state: 'ready' }
  const engine = await fakeEngine(() => ({
    body: {
      ID: 'id2',
      Spec: { Role: 'manager', Availability: 'active' },
      Description: { Hostname: 'node2' },
      Status: { State: nodeStatus.state },
      ...(nodeStatus.reachability === undefined
        ? {}
        : { ManagerStatus: { Reachability: nodeStatus.reachability } }),
    },
  }))
  fake = engine
  const follower = watchRoleChange('id2', 'manager', false)
  const after = (seconds: number): Promise<PollStatus> => {
    vi.setSystemTime(Date.now() + seconds * 1000)
    return follower.poll(engine.engine, new Map(), never)
  }
  return { now: nodeStatus, after }
}

test('if a promoted node stays unreachable for two minutes, logs once that its port is probably blocked', async () => {
  const { now: nodeStatus, after } = await followPromotion()
  expect(await after(0)).toMatchObject({ state: 'running', detail: 'node2 is becoming a manager' })
  nodeStatus.state = 'down'
  expect((await after(110)).detail).toBe('node2 is down; it will become a manager once it is back online')
  const detail =
    'node2 is down. If it is powered on, the managers probably cannot reach its port 2377/tcp. Open that port, and node2 will become a manager automatically. It cannot be demoted until then'
  expect(await after(20)).toMatchObject({ state: 'running', detail, log: [detail] })
  expect(await after(1)).toMatchObject({ state: 'running', detail, log: [] })
  nodeStatus.state = 'ready'
  nodeStatus.reachability = 'unreachable'
  expect((await after(1)).detail).toMatch(
    /^node2 is not responding as a manager\. .*2377.*, or demote node2 again$/,
  )
  nodeStatus.reachability = 'reachable'
  expect(await after(1)).toMatchObject({ state: 'converged', detail: 'node2 is a reachable manager' })
})

test('if a node is promoted while down, the blocked port warning waits until two minutes after it is back', async () => {
  const { now: nodeStatus, after } = await followPromotion()
  nodeStatus.state = 'down'
  await after(0)
  expect((await after(3600)).detail).toBe('node2 is down; it will become a manager once it is back online')
  nodeStatus.state = 'ready'
  expect((await after(1)).detail).toBe('node2 is becoming a manager')
  expect((await after(121)).detail).toContain('2377/tcp')
})

test.each([
  [false, 'running', 'node2 is waiting for its worker certificate; do not restart it'],
  [true, 'converged', 'node2 is a worker'],
  [null, 'converged', 'node2 is a worker. Wait one minute before you restart node2 or Docker on it'],
])('if the check for a worker certificate returns %s, a demotion is %s', async (result, state, detail) => {
  fake = await fakeEngine(() => ({
    body: { ID: 'id2', Spec: { Role: 'worker' }, Description: { Hostname: 'node2' } },
  }))
  const poller = withCertificateWait(watchRoleChange('id2', 'worker', false), 'node2', async () => result)
  expect(await poller.poll(fake.engine, new Map(), never)).toMatchObject({ state, detail })
})
