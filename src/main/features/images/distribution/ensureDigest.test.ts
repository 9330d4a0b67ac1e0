import { expect, onTestFinished, test } from 'vitest'
import { localImageName } from '#shared/apps/localImages.ts'
import { AppError } from '#shared/errors.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { nodeOf } from '#testing/services/swarmFixtures.ts'
import { stub } from '#testing/stub.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { Host } from '#core/hosts/host.ts'
import { ensureDigest } from './distributeImage.ts'

const TAG = localImageName('shop_build:0123456789ab')

/** The node has the classic image store, and cannot connect back to Swarmdeck. */
async function ensure(
  socket: string | null,
  overSsh: boolean,
  RepoDigests: string[] = [],
  engineVersion = '28.5.2',
) {
  const image = { Id: 'sha256:a', Created: 1, RepoTags: [TAG], RepoDigests }
  const info = { RegistryConfig: { IndexConfigs: {} } }
  const { engine, close } = await fakeEngine(({ path }) => ({ body: path === '/info' ? info : image }))
  onTestFinished(close)
  const shell = () => Promise.reject(new AppError('host.noShell', 'There is no shell.'))
  const host = stub<Host>({ engine: async () => engine, shell, overSsh })
  const tools = stub<ActionTools>({
    socket,
    nodeHost: async () => host,
    imageRegistry: async () => ({}),
  })
  const updates = ensureDigest(
    host,
    TAG,
    [nodeOf('a', { engineVersion })],
    tools,
    new AbortController().signal,
  )
  return (await updates.next()).value
}

test('an image without a digest may run only in a desktop’s virtual machine', async () => {
  expect(await ensure('/run/docker.sock', false)).toBe(TAG)
  await expect(ensure('/run/docker.sock', true)).rejects.toMatchObject({ code: 'ssh.forwardRefused' })
  await expect(ensure(null, false)).rejects.toMatchObject({ code: 'ssh.forwardRefused' })
  const pinned = localImageName('shop_build@sha256:b')
  expect(await ensure(null, false, ['other@sha256:c', pinned])).toBe(pinned)
})

test('if a node refuses the tunnel, the image gets a tag that no user of a node can serve', async () => {
  const digests = [localImageName('shop_build@sha256:a')]
  expect(await ensure(null, true, digests, '29.10.2')).toBe('127.0.0.1:0/shop_build:a')
})
