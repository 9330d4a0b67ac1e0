import { afterEach, expect, test } from 'vitest'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { resolveImage } from './resolveImage.ts'

const digest = `sha256:${'a'.repeat(64)}`
const { signal } = new AbortController()
let fake: FakeEngine | null = null
afterEach(() => fake?.close())

async function startRegistry(isAuthorized: (login: string | null) => boolean) {
  fake = await fakeEngine(({ path, registryAuth }) =>
    path.startsWith('/distribution/')
      ? isAuthorized(registryAuth ?? null)
        ? { body: { Descriptor: { digest }, Platforms: [] } }
        : { status: 401, body: { message: 'unauthorized: authentication required' } }
      : undefined,
  )
  return fake.engine
}

test('looks up a public image anonymously and flags expired credentials', async () => {
  const engine = await startRegistry((login) => login === null)
  expect(await resolveImage(engine, 'nginx:1', 'ZXhwaXJlZA==', signal)).toEqual({
    image: `nginx:1@${digest}`,
    platforms: null,
    isLoginRefused: true,
    warning: 'docker.io rejected the saved credentials, so nginx:1 was looked up anonymously.',
  })
})

test('distinguishes rejected credentials from missing credentials for a private image', async () => {
  const engine = await startRegistry(() => false)
  const refused = await resolveImage(engine, 'ghcr.io/a/b:1', 'ZXhwaXJlZA==', signal)
  expect(refused).toMatchObject({ image: 'ghcr.io/a/b:1', isLoginRefused: true })
  expect(refused.warning).toContain('ghcr.io rejected the saved credentials')
  const none = await resolveImage(engine, 'ghcr.io/a/b:1', undefined, signal)
  expect(none.isLoginRefused).toBeUndefined()
  expect(none.warning).toMatch(
    /No credentials were sent to ghcr\.io\. Only nodes that already have the image can run it, and no digest is recorded\.$/,
  )
})

test('distinguishes a missing image from an unreachable registry', async () => {
  let response = { status: 404, body: { message: 'manifest unknown: manifest unknown' } }
  fake = await fakeEngine(({ path }) => (path.startsWith('/distribution/') ? response : undefined))
  const { engine } = fake
  expect(await resolveImage(engine, 'ghcr.io/a/b:9', undefined, signal)).toMatchObject({
    missing: 'ghcr.io has no image ghcr.io/a/b:9',
  })
  response = { status: 500, body: { message: 'dial tcp: lookup ghcr.io: no such host' } }
  expect((await resolveImage(engine, 'ghcr.io/a/b:9', undefined, signal)).missing).toBeUndefined()
})
