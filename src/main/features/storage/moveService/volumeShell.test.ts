import { expect, onTestFinished, test } from 'vitest'
import { errorResponse, fakeEngine, type FakeResponse } from '../../../../testing/engine/fakeEngine.ts'
import { openVolumeShell } from './volumeShell.ts'

test.each<[string, FakeResponse, string]>([
  [
    'an image without a shell',
    errorResponse(500, 'exec: "sleep": executable file not found'),
    'image.unresolved',
  ],
  ['a lost connection', { disconnect: true }, 'link.lost'],
])('tells %s from other failures to start a helper', async (_, start, code) => {
  const fake = await fakeEngine(({ path }) => (path.endsWith('/start') ? start : { body: { Id: 'id' } }))
  onTestFinished(() => fake.close())
  const options = {
    name: 'helper',
    volume: 'data',
    hostname: 'node1',
    mounts: [],
    workingDir: '/',
    images: ['app'],
    labels: {},
    logins: async () => null,
  }
  const opening = openVolumeShell(async () => fake.engine, options, new AbortController().signal)
  await expect(opening).rejects.toMatchObject({ code })
})
