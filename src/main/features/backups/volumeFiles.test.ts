import { buffer } from 'node:stream/consumers'
import { zstdCompressSync } from 'node:zlib'
import { randomBytes } from 'node:crypto'
import { expect, it, vi } from 'vitest'
import { FakeNode, toTar } from '#testing/backups/fakeNode.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import * as compression from '#core/transfer/compressOnNode.ts'
import { readArchive } from './volumeFiles.ts'

it.each([
  ['fails after some output', 0, 'docker cp failed'],
  ['truncates the archive', 512, 'changed while they were being read'],
])('does not complete an archive if the node’s compressor %s', async (_, missingBytes, message) => {
  const { signal } = new AbortController()
  const archive = await toTar({ file: randomBytes(2 ** 20).toString('base64') })
  vi.spyOn(compression, 'compressOnNode').mockImplementation(async function* () {
    yield zstdCompressSync(archive.subarray(0, archive.length - missingBytes))
    if (missingBytes === 0) throw new Error('docker cp failed')
  })
  const compressor = {
    format: 'zstd',
    asRoot: false,
    shell: await fakeHost({ run: () => ({}) }).shell(signal),
  } as const
  const options = { volume: 'data', compressor, onBytes: () => {} }
  await expect(buffer(readArchive(new FakeNode().engine, 'helper', options, signal))).rejects.toThrow(message)
})
