import { randomBytes } from 'node:crypto'
import { expect, it } from 'vitest'
import { toPieces } from './toPieces.ts'

const PIECE_BYTES = 192 * 1024

it.each([1, PIECE_BYTES, 2 * PIECE_BYTES, 2 * PIECE_BYTES + 1])(
  'delivers all of %i bytes only if the source succeeds',
  async (size) => {
    const content = randomBytes(size)
    async function download(failure: Error | null) {
      async function* source() {
        yield content.subarray(0, 1)
        yield content.subarray(1)
        if (failure) throw failure
      }
      const pieces: Buffer[] = []
      const read = async () => {
        for await (const item of toPieces(source()))
          if (item.kind === 'piece') pieces.push(Buffer.from(item.base64, 'base64'))
      }
      const thrown = await read().catch((cause: unknown) => cause)
      return { thrown, isComplete: Buffer.concat(pieces).equals(content) }
    }
    const error = new Error('The checksum is wrong.')
    expect(await download(null)).toEqual({ thrown: undefined, isComplete: true })
    expect(await download(error)).toEqual({ thrown: error, isComplete: false })
  },
)
