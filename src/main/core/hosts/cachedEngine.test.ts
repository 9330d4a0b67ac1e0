import { expect, onTestFinished, test, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { fakeEngine, handshake } from '#testing/engine/fakeEngine.ts'
import { openLocalConnection } from '../docker/transport/localTransport.ts'
import { CachedEngine } from './cachedEngine.ts'

const { signal } = new AbortController()

async function connect() {
  const fake = await fakeEngine(handshake)
  const open = () => openLocalConnection(fake.socketPath, { env: {}, platform: process.platform }, signal)
  const link = await open()
  const links = [link]
  const cached = new CachedEngine(async () => links.pop() ?? open())
  onTestFinished(() => {
    cached.close(new AppError('cancelled', 'Closed.'))
    return fake.close()
  })
  await cached.get(signal)
  await vi.waitUntil(() => !link.inUse())
  return { fake, link, cached }
}

test('pings Docker only after a pause', async () => {
  let nowMs = 0
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs)
  onTestFinished(() => clock.mockRestore())
  const { fake, cached } = await connect()
  await cached.get(signal)
  expect(fake.urls()).toEqual(['/version'])
  nowMs += 2000
  await cached.get(signal)
  expect(fake.urls()).toEqual(['/version', '/_ping'])
})

test('notices that Docker has stopped just after a response', async () => {
  const { fake, link, cached } = await connect()
  await fake.close()
  await vi.waitUntil(() => !link.isAlive())
  await expect(cached.get(signal)).rejects.toMatchObject({ code: expect.stringMatching(/^docker\./) })
})
