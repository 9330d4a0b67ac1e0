import { expect, it, onTestFinished } from 'vitest'
import { errorResponse, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { findRegistryImages } from './findRegistryImages.ts'

const digest = `sha256:${'a'.repeat(64)}`
const classic = (...names: string[]) => ({
  id: `sha256:${'b'.repeat(64)}`,
  tags: ['web:1'],
  digests: names.map((name) => `${name}@${digest}`),
})
const containerd = (name: string, ...tags: string[]) => ({ id: digest, tags, digests: [`${name}@${digest}`] })
const app = '127.0.0.1:47271/shop'

it.each([
  ['classic store, pulled', classic('web'), true, 0],
  ['classic store, built', classic(), false, 0],
  ['classic store, copied over SSH', classic(app), false, 0],
  ['containerd store, pulled by digest', containerd('web', `web:1@${digest}`), true, 0],
  ['containerd store, pulled by tag', containerd('web', 'web:1'), true, 1],
  ['containerd store, pulled and renamed', containerd('work', 'web:1', 'work:1'), true, 2],
  ['containerd store, built', containerd('work', 'work:1'), false, 1],
  ['containerd store, registry down', containerd('down', 'down:1'), false, 1],
  ['containerd store, copied over SSH', containerd(app, `${app}@${digest}`), false, 0],
])('%s', async (_, image, isFromRegistry, lookupCount) => {
  const fake = await fakeEngine()
  onTestFinished(fake.close)
  fake.stub(`/distribution/web@${digest}/json`, { body: { Descriptor: { digest } } })
  fake.stub(`/distribution/down@${digest}/json`, errorResponse(500, 'connection refused'))
  const find = () => findRegistryImages([image], fake.engine, async () => null, new AbortController().signal)
  for (const ids of [await find(), await find()]) expect(ids.has(image.id)).toBe(isFromRegistry)
  expect(fake.requests).toHaveLength(lookupCount)
})
