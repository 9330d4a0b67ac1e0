import { afterEach, expect, it } from 'vitest'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { pullImage } from './pullImage.ts'

let fake: FakeEngine | undefined
afterEach(() => fake?.close())

const pull = async (...lines: readonly unknown[]): Promise<void> => {
  fake = await fakeEngine(() => ({ lines }))
  await pullImage(fake.engine, 'web:1', async () => null, new AbortController().signal)
}

it('fails if the stream reports an error after the download has started', async () => {
  const why = 'write /var/lib/docker/tmp/GetImageBlob1: no space left on device'
  await expect(
    pull({ status: 'Downloading' }, { errorDetail: { message: why }, error: why }),
  ).rejects.toMatchObject({ code: 'image.unresolved', message: expect.stringContaining('no space left') })
})

it('explains where to save missing registry credentials', async () => {
  await expect(pull({ errorDetail: { message: 'pull access denied for web' } })).rejects.toMatchObject({
    hint: 'Check the image name. A private image needs credentials for docker.io.',
    fixes: [{ option: 'registryCredentials' }],
  })
})

it('keeps the reason of a 404', async () => {
  const message = 'no matching manifest for linux/amd64 in the manifest list entries'
  fake = await fakeEngine(() => ({ status: 404, body: { message } }))
  await expect(
    pullImage(fake.engine, 'web:1', async () => null, new AbortController().signal),
  ).rejects.toMatchObject({
    message: `The image web:1 could not be pulled: ${message}.`,
    hint: expect.stringContaining('CPU architecture'),
  })
})

it('succeeds if the stream reports no error', async () => {
  await pull({ status: 'Pulling from web' }, { status: 'Status: Downloaded newer image for web:1' })
})
