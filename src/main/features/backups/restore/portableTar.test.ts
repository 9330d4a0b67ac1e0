import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { createFileEntry, createTarStream } from '#core/docker/tar.ts'
import { toPortableTar } from './portableTar.ts'

test('copies a size of 8 GiB from the PAX header into the file’s header', async () => {
  const entries = [
    createFileEntry('pax', Buffer.from(`19 size=${2 ** 33}\n`)),
    createFileEntry('volume/large', Buffer.alloc(0)),
  ]
  const archive = await buffer(createTarStream(entries))
  archive.write('x', 156)
  const headers = await buffer(toPortableTar(Readable.from([archive]), () => {}))
  expect(headers.toString('hex', 1024 + 124, 1024 + 136)).toBe('800000000000000200000000')
})
