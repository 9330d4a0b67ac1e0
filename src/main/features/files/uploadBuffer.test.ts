import { expect, test } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { UploadBuffer } from './uploadBuffer.ts'

const read = async (source: AsyncIterable<Uint8Array>): Promise<string> => {
  let text = ''
  for await (const chunk of source) text += Buffer.from(chunk).toString()
  return text
}

test('splits the stream at file boundaries', async () => {
  const buffer = new UploadBuffer()
  const contents = (async () => [
    await read(buffer.take(3)),
    await read(buffer.take(0)),
    await read(buffer.take(5)),
  ])()
  await buffer.push(Buffer.from('ab'))
  await buffer.push(Buffer.from('cde'))
  await buffer.push(Buffer.from('fgh'))
  expect(await contents).toEqual(['abc', '', 'defgh'])
})

test('applies backpressure to a fast client, and rejects its writes if the upload fails', async () => {
  const buffer = new UploadBuffer()
  let isBlocked = true
  const sent = buffer.push(Buffer.alloc(3 * 2 ** 20)).finally(() => (isBlocked = false))
  await Promise.resolve()
  expect(isBlocked).toBe(true)
  buffer.end(new AppError('link.lost', 'The connection was lost.'))
  await expect(sent).rejects.toMatchObject({ code: 'link.lost' })
  await expect(buffer.push(Buffer.from('x'))).rejects.toMatchObject({ code: 'link.lost' })
})
