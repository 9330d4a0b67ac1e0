import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { toTar } from '../../../../testing/backups/fakeNode.ts'
import { createFileEntry, createTarStream } from '../../../core/docker/tar.ts'
import { toPortableTar } from './portableTar.ts'

const convert = (...chunks: Uint8Array[]) => toPortableTar(Readable.from(chunks), () => {})

test('rejects an archive that ends between two entries, which tar would accept', async () => {
  const archive = await toTar({ file: 'text' })
  await expect(buffer(convert(archive.subarray(0, -1024)))).rejects.toMatchObject({ code: 'backup.damaged' })
})

test('copies a size of 8 GiB from the PAX header into the file’s header', async () => {
  const entries = [
    createFileEntry('pax', Buffer.from(`19 size=${2 ** 33}\n`)),
    createFileEntry('volume/large', Buffer.alloc(0)),
  ]
  const archive = await buffer(createTarStream(entries))
  archive.write('x', 156)
  const [headers = []] = await Readable.from(convert(archive), { highWaterMark: 0 }).take(1).toArray()
  expect(Buffer.from(headers).toString('hex', 1024 + 124, 1024 + 136)).toBe('800000000000000200000000')
})
