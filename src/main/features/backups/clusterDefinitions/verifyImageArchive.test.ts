import { buffer } from 'node:stream/consumers'
import { expect, it } from 'vitest'
import { createFileEntry, createTarStream } from '#core/docker/tar.ts'
import { verifyImageArchive } from './verifyImageArchive.ts'

const CHUNK_BYTES = 70_000
const files = {
  config: '{}',
  base: 'b'.repeat(3_000_000),
  top: 't',
  'manifest.json': JSON.stringify([{ Config: 'config', RepoTags: null, Layers: ['base', 'top'] }]),
}
const createArchive = (without?: string): Promise<Buffer> =>
  buffer(
    createTarStream(
      Object.entries(files).flatMap(([path, text]) =>
        path === without ? [] : createFileEntry(path, Buffer.from(text)),
      ),
    ),
  )
async function* toChunks(archive: Buffer, failure?: Error): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < archive.length; at += CHUNK_BYTES) yield archive.subarray(at, at + CHUNK_BYTES)
  if (failure !== undefined) throw failure
}
const complete = await createArchive()

it('passes a complete archive through unchanged', async () => {
  expect(complete.equals(await buffer(verifyImageArchive(toChunks(complete))))).toBe(true)
})

it.each([
  ['no config', await createArchive('config')],
  ['a missing layer', await createArchive('top')],
  ['no manifest', await createArchive('manifest.json')],
  ['no end marker', complete.subarray(0, -1024)],
  ['a truncated layer that ends in zeros', Buffer.concat([complete.subarray(0, 99_000), Buffer.alloc(1024)])],
  ['an invalid header', complete.subarray(100)],
])('rejects an archive with %s, and withholds its end', async (_, archive) => {
  let bytes = 0
  await expect(async () => {
    for await (const chunk of verifyImageArchive(toChunks(archive))) bytes += chunk.length
  }).rejects.toMatchObject({ code: 'backup.damaged' })
  expect(bytes).toBeLessThan(archive.length)
})

it('does not report a failed download as damage', async () => {
  const failure = new Error('The connection was lost.')
  await expect(buffer(verifyImageArchive(toChunks(complete.subarray(0, 99_000), failure)))).rejects.toBe(
    failure,
  )
})
