import { spawnSync } from 'node:child_process'
import { hostname } from 'node:os'
import { expect, it, onTestFinished, vi } from 'vitest'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { copyLabel } from '../migration/copyVolumeData.ts'
import { assertNoOtherWriters } from '../moveService/checkDataUsers.ts'
import { assertNotCopying, assertNotRestoring, LOCK_SCRIPT, RestoreLock } from './restoreLock.ts'
import { scratchLabel } from '#core/containers/scratchContainers.ts'

const { signal } = new AbortController()

/** A node that runs the containers with the given labels, and each container that is started later. */
async function nodeWith(...labels: object[]) {
  const created = new Map<string, unknown>()
  const running = new Map<string, unknown>(labels.map((each, index) => [`other-${index}`, each]))
  const fake = await fakeEngine(({ method, path, query, body }) => {
    const [, , name = '', command] = path.split('/')
    if (name === 'json')
      return {
        body: [...running].map(([id, Labels]) => ({
          Id: id,
          Names: [`/${id}`],
          Created: Date.now() / 1000,
          Labels,
        })),
      }
    if (name === 'create') created.set(query.get('name') ?? '', Reflect.get(Object(body), 'Labels'))
    else if (command === 'start') running.set(name, created.get(name))
    else if (method === 'DELETE') running.delete(name)
    else return undefined
    return { body: { Id: query.get('name') } }
  })
  onTestFinished(() => fake.close())
  const host = {
    address: 'root@node1',
    shell: () => Promise.reject(new Error('no shell')),
    engine: async () => fake.engine,
    close: async () => {},
  }
  const createLock = (data: string): RestoreLock => {
    const job = { host, image: 'busybox', logins: toolsWith({}).logins, volume: data }
    const lock = new RestoreLock(job, data, (own) => assertNotRestoring(fake.engine, data, signal, own))
    onTestFinished(() => lock.release())
    return lock
  }
  return { fake, engine: fake.engine, createLock }
}

it('never lets two simultaneous restores continue, and frees the data afterward', async () => {
  const { createLock } = await nodeWith()
  const locks = [createLock('data'), createLock('data')]
  const results = await Promise.allSettled(locks.map((lock) => lock.hold(signal)))
  expect(results).toContainEqual({
    status: 'rejected',
    reason: expect.objectContaining({ code: 'volume.inUse' }),
  })
  for (const lock of locks) await lock.release()
  await createLock('data').hold(signal)
})

it.each([
  ['/srv/app', true],
  ['/srv/app/media', true],
  ['/srv', true],
  ['/srv/app-2', false],
])('a restore or move of /srv/app blocks %s: %s', async (path, isBlocked) => {
  const { engine, createLock } = await nodeWith({ [copyLabel]: '/srv/app' })
  await createLock('/srv/app').hold(signal)
  const results = await Promise.allSettled(
    [assertNotRestoring, assertNotCopying].map((check) => check(engine, path, signal)),
  )
  expect(results.map(({ status }) => status === 'rejected')).toEqual([isBlocked, isBlocked])
})

it('refuses to move data that is being restored', async () => {
  const { engine, createLock } = await nodeWith()
  await createLock('data').hold(signal)
  const move = { id: 'move', volumes: [{ source: 'data', target: 'data' }] }
  await expect(assertNoOtherWriters(engine, move, signal)).rejects.toThrow('is restoring data')
})

it('ignores the lock of a process that crashed on this computer', async () => {
  const owner = `${hostname()} ${process.pid} earlier-instance`
  const { engine } = await nodeWith({ 'swarmdeck.restore-lock': 'data', [scratchLabel]: owner })
  await expect(assertNotRestoring(engine, 'data', signal)).resolves.toBeUndefined()
})

it('renews the lock', async () => {
  const { fake, createLock } = await nodeWith()
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  onTestFinished(() => void vi.useRealTimers())
  await createLock('data').hold(signal)
  vi.advanceTimersByTime(30_000)
  await vi.waitFor(() => expect(fake.requests.at(-1)?.path).toMatch(/\/exec$/))
})

it('expires a fixed time after the last renewal', { tags: 'linux' }, () => {
  const clock = 'now=0; sleep() { now=$((now + $1)); }; rm() { [ $now = 50 ]; }'
  const script = `${clock}\n${LOCK_SCRIPT}\necho $now`
  expect(spawnSync('sh', ['-c', script, 'test', 'renewed', '60'], { encoding: 'utf8' }).stdout).toBe('110\n')
})
