// A promotion that does not come to its end by itself.
import { afterEach, expect, test, vi } from 'vitest'
import { fakeEngine, type FakeEngine } from '../../../testing/engine/fakeEngine.ts'
import { followRole } from './followRole.ts'
import type { Sighting } from './sighting.ts'

const never = new AbortController().signal
let fake: FakeEngine | undefined
afterEach(async () => {
  vi.useRealTimers()
  await fake?.close()
})

/** Follows the promotion of node2, with one look so many seconds after the one before. */
async function looking() {
  vi.useFakeTimers({ toFake: ['Date'] })
  const now: { state: string; reachability?: string } = { state: 'ready' }
  const engine = await fakeEngine(() => ({
    body: {
      ID: 'id2',
      Spec: { Role: 'manager', Availability: 'active' },
      Description: { Hostname: 'node2' },
      Status: { State: now.state },
      ...(now.reachability === undefined ? {} : { ManagerStatus: { Reachability: now.reachability } }),
    },
  }))
  fake = engine
  const follower = followRole('id2', 'manager', false)
  const after = (seconds: number): Promise<Sighting> => {
    vi.setSystemTime(Date.now() + seconds * 1000)
    return follower.look(engine.engine, new Map(), never)
  }
  return { now, after }
}

test('a node that the managers do not reach is waited for, and after two minutes the port is named, once in the log', async () => {
  const { now, after } = await looking()
  expect(await after(0)).toMatchObject({ state: 'running', detail: 'node2 joins the managers' })
  now.state = 'down'
  expect((await after(110)).detail).toBe('node2 is down; it becomes a manager once it is back')
  const detail =
    'node2 is down: unless its machine is off, 2377/tcp is most likely closed to it from the managers. Open it there, and node2 becomes a manager by itself; only then can it be demoted again'
  expect(await after(20)).toMatchObject({ state: 'running', detail, log: [detail] })
  expect(await after(1)).toMatchObject({ state: 'running', detail, log: [] })
  now.state = 'ready'
  now.reachability = 'unreachable'
  expect((await after(1)).detail).toMatch(
    /^node2 does not answer as a manager: 2377.*, or demote node2 again$/,
  )
  now.reachability = 'reachable'
  expect(await after(1)).toMatchObject({ state: 'converged', detail: 'node2 is a manager and answers' })
})

test('a node that was down when it was promoted has its two minutes from when it is back', async () => {
  const { now, after } = await looking()
  now.state = 'down'
  await after(0)
  expect((await after(3600)).detail).toBe('node2 is down; it becomes a manager once it is back')
  now.state = 'ready'
  expect((await after(1)).detail).toBe('node2 joins the managers')
  expect((await after(121)).detail).toContain('2377/tcp')
})
