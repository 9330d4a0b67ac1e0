import { expect, onTestFinished, test } from 'vitest'
import { startDemoEngine } from '../../../../demo/engine.ts'
import { localHistory, toolsWith } from '../../../../testing/actions/actionDepsFixture.ts'
import { engineAt, fakeEngine } from '../../../../testing/engine/fakeEngine.ts'
import { mockClock } from '../../../../testing/fastClock.ts'
import { createRawObject } from '../../../core/docker/api/objects.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { deployInTurn } from '../deploy/deployInTurn.ts'
import { DeployLock } from './deployLock.ts'

const { signal } = new AbortController()

async function start() {
  const skip = mockClock()
  const demo = await startDemoEngine({ nodes: 1, services: 0 })
  onTestFinished(() => demo.close())
  const engine = engineAt(demo.socketPath)
  const lockOf = (holder: string, stack = 'shop', intercept?: Engine['intercept']) => {
    const lock = new DeployLock(async () => ({ ...engine, ...(intercept && { intercept }) }), stack, holder)
    onTestFinished(() => lock.release(signal))
    return lock
  }
  return { skip, engine, lockOf, ada: lockOf('ada') }
}

test('a stack has one holder, for as long as it renews the lock', async () => {
  const { ada, lockOf, skip } = await start()
  expect(await ada.tryAcquire(signal)).toBeNull()
  expect(await lockOf('bob', 'Shop').tryAcquire(signal)).toBeNull()
  skip(35_000)
  await ada.assertHeld()
  skip(35_000)
  expect(await lockOf('bob').tryAcquire(signal)).toBe('ada')
  await ada.release(signal)
  expect(await lockOf('bob').tryAcquire(signal)).toBeNull()
})

test('a lock that is renewed at the last moment is not taken over', async () => {
  const { ada, lockOf, skip } = await start()
  await ada.tryAcquire(signal)
  skip(50_000)
  const bob = lockOf('bob', 'shop', async (request) => {
    if (!request.path.endsWith('/create')) await ada.assertHeld()
    return request
  })
  expect(await bob.tryAcquire(signal)).toBe('ada')
})

test('a deploy that slept through a takeover changes nothing more, and leaves the new lock alone', async () => {
  const { ada, lockOf, skip, engine } = await start()
  const createLock = () => ({
    tryAcquire: () => ada.tryAcquire(signal),
    assertHeld: () => ada.assertHeld(),
    release: () => ada.release(signal),
  })
  const tools = toolsWith({ stacks: { ...toolsWith({}).stacks, history: { ...localHistory, createLock } } })
  const action = { kind: 'stack.deploy', stack: 'shop', plan: 'id' } as const
  const { follow } = await deployInTurn({ stack: 'shop', action }, { engine, tools, signal }, async () => ({
    target: { kind: 'stack', id: null, name: 'shop' },
    warnings: [],
    undo: null,
    action,
    isStuck: () => false,
    follow: {
      kind: 'steps',
      async *run(steps) {
        await createRawObject(await steps.engine(signal), 'config', { Name: 'late', Data: 'eA==' }, signal, {
          about: '',
        })
        yield* []
      },
    },
  }))
  skip(50_000)
  expect(await lockOf('bob').tryAcquire(signal)).toBeNull()
  const steps = { engine: async () => engine, state: () => expect.unreachable() }
  await expect(
    follow.kind === 'steps' && follow.run(steps, signal)[Symbol.asyncIterator]().next(),
  ).rejects.toThrow('Another deploy of shop')
  await ada.release(signal)
  expect(await lockOf('cy').tryAcquire(signal)).toBe('bob')
})

test('a proxy that forbids new configs blocks no deploy', async () => {
  const fake = await fakeEngine(() => ({ status: 403, body: { message: 'Forbidden' } }))
  onTestFinished(() => fake.close())
  expect(await new DeployLock(async () => fake.engine, 'shop', 'ada').tryAcquire(signal)).toBeNull()
})
