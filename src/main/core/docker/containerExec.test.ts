import { expect, test } from 'vitest'
import { demultiplex } from './containerExec.ts'

const frame = (kind: number, text: string): Buffer => {
  const header = Buffer.from([kind, 0, 0, 0, 0, 0, 0, 0])
  header.writeUInt32BE(Buffer.byteLength(text), 4)
  return Buffer.concat([header, Buffer.from(text)])
}

test('separates stdout and stderr for any chunk size', async () => {
  const all = Buffer.concat([frame(1, 'hello '), frame(2, 'oh'), frame(1, ''), frame(1, 'world')])
  for (const size of [1, 3, 7, 100]) {
    const chunks = (async function* () {
      for (let at = 0; at < all.length; at += size) yield all.subarray(at, at + size)
    })()
    const output = { out: '', err: '' }
    for await (const { isError, bytes } of demultiplex(chunks))
      output[isError ? 'err' : 'out'] += bytes.toString()
    expect(output).toEqual({ out: 'hello world', err: 'oh' })
  }
})
