import { Readable } from 'node:stream'
import { inspect } from 'node:util'
import { buffer } from 'node:stream/consumers'
import { zstdCompressSync } from 'node:zlib'
import { randomBytes } from 'node:crypto'
import { expect, it, onTestFinished, vi } from 'vitest'
import { fakeEngine } from '../../../testing/engine/fakeEngine.ts'
import { FakeNode, toTar } from '../../../testing/backups/fakeNode.ts'
import { fakeHost } from '../../../testing/docker/fakeHost.ts'
import * as compression from '../../core/transfer/compressOnNode.ts'
import { putFiles, readArchive } from './volumeFiles.ts'

it.each([
  [
    'Error processing tar file(exit status 1): write /volume/payroll.pdf: no space left on device',
    'no space left on device',
  ],
  [
    'failed to Lchown "/volume/payroll" for UID 33, GID 33: lchown /volume/payroll: operation not permitted',
    'operation not permitted',
  ],
  ['invalid hardlink "/volume/payroll" -> "../x"', 'status 500'],
])('reports an unpack error without file names: %s', async (message, reason) => {
  const fake = await fakeEngine(() => ({ status: 500, body: { message } }))
  onTestFinished(() => fake.close())
  const upload = { container: 'holder', path: '/', data: Readable.from([Buffer.from('tar')]) }
  const error = await putFiles(fake.engine, upload, new AbortController().signal).catch(
    (each: unknown) => each,
  )
  expect(error).toMatchObject({ message: `The backup’s files could not be unpacked: ${reason}.` })
  expect(inspect(error, { depth: null })).not.toContain('payroll')
})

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
  const compressor = { format: 'zstd', shell: await fakeHost({ run: () => ({}) }).shell(signal) } as const
  const options = { volume: 'data', compressor, onBytes: () => {} }
  await expect(buffer(readArchive(new FakeNode().engine, 'helper', options, signal))).rejects.toThrow(message)
})
