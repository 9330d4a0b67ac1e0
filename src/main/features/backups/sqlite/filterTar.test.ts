import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { pack } from 'tar-stream'
import { expect, test } from 'vitest'
import { filterTar, TAR_END } from './filterTar.ts'

/** Long names are split into a prefix and a name if they can be, and get a PAX header otherwise. */
const names = ['a', `${'folder/'.repeat(20)}b`, 'c'.repeat(700), 'é\n=', 'empty']

function createArchive(selected: readonly string[]): Promise<Buffer> {
  const archive = pack()
  for (const name of selected)
    archive.entry({ name, mtime: new Date(0) }, Buffer.alloc(name === 'empty' ? 0 : name.length * 128, name))
  archive.finalize()
  return buffer(archive)
}

test.each([100, 512, 1_000_000])('removes exactly the given entry from chunks of %i bytes', async (size) => {
  const archive = await createArchive(names)
  const chunks = Array.from({ length: Math.ceil(archive.length / size) }, (_, index) =>
    archive.subarray(index * size, (index + 1) * size),
  )
  for (const removed of names) {
    const isSelected = (name: string): boolean => name !== Buffer.from(removed).toString('latin1')
    const filtered = Buffer.concat([await buffer(filterTar(Readable.from(chunks), isSelected)), TAR_END])
    expect(filtered.equals(await createArchive(names.filter((name) => name !== removed))), removed).toBe(true)
  }
})

test('reads a size in the binary format of large files', async () => {
  const archive = await createArchive(['a', 'empty'])
  archive.fill(0, 124, 136).writeUInt8(0x80, 124)
  archive.writeUInt8(128, 135)
  const filtered = await buffer(filterTar(Readable.from([archive]), (name) => name === 'a'))
  expect(filtered.equals(archive.subarray(0, 1024))).toBe(true)
})
