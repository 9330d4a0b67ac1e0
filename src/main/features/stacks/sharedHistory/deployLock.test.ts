import { expect, onTestFinished, test } from 'vitest'
import { startDemoEngine } from '../../../../demo/engine.ts'
import { localHistory, toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { engineAt } from '#testing/engine/fakeEngine.ts'
import { mockClock } from '#testing/fastClock.ts'
import { createRawObject } from '#core/docker/api/objects.ts'
import type { Engine } from '#core/docker/engine.ts'
import { toAppError } from '#core/docker/toAppError.ts'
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
  const bob = lockOf('bob')
  expect(await ada.tryAcquire(signal)).toBeNull()
  expect(await lockOf('bob', 'Shop').tryAcquire(signal)).toBeNull()
  skip(35_000)
  await ada.assertHeld()
  skip(35_000)
  expect(await bob.tryAcquire(signal)).toBe('ada')
  await ada.release(signal)
  expect(await bob.tryAcquire(signal)).toBeNull()
})

test('waiting deploys run in the order of their requests, whichever polls first', async () => {
  const { ada, lockOf, skip } = await start()
  const [bob, cy] = [lockOf('bob'), lockOf('cy')]
  for (const each of [ada, bob, cy]) await each.tryAcquire(signal)
  skip(30_000)
  await bob.tryAcquire(signal)
  await ada.release(signal)
  skip(30_000)
  expect(await cy.tryAcquire(signal)).toBe('bob')
  expect(await lockOf('dee').tryAcquire(signal)).toBe('bob')
  expect(await bob.tryAcquire(signal)).toBeNull()
  await bob.release(signal)
  expect(await cy.tryAcquire(signal)).toBeNull()
})

test('a waiting deploy that slept does not overwrite a later one', async () => {
  const { ada, lockOf, skip } = await start()
  const [bob, cy] = [lockOf('bob'), lockOf('cy')]
  for (const each of [ada, bob]) await each.tryAcquire(signal)
  skip(50_000)
  expect(await cy.tryAcquire(signal)).toBeNull()
  await cy.release(signal)
  await expect(bob.tryAcquire(signal)).rejects.toThrow('Another deploy of shop')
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
    listWarnings: () => [],
    release: () => ada.release(signal),
  })
  const tools = toolsWith({ stacks: { ...toolsWith({}).stacks, history: { ...localHistory, createLock } } })
  const action = { kind: 'stack.deploy', stack: 'shop', plan: 'id' } as const
  const { follow } = await deployInTurn({ stack: 'shop', action }, { engine, tools, signal }, async () => ({
    kind: 'started',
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

test('if a proxy forbids new configs, a deploy waits for others and then runs with a warning', async () => {
  const { ada, lockOf } = await start()
  const bob = lockOf('bob', 'shop', () => Promise.reject(toAppError({ statusCode: 403 }, 'Config')))
  await ada.tryAcquire(signal)
  expect(await bob.tryAcquire(signal)).toBe('ada')
  await ada.release(signal)
  expect(await bob.tryAcquire(signal)).toBeNull()
  expect([...ada.listWarnings(), ...bob.listWarnings()]).toEqual([expect.stringContaining('will not wait')])
})
