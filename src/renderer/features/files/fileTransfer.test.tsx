import { expect, it } from 'vitest'
import { UPLOAD_CHUNK_BYTES } from '#shared/contract/files.ts'
import { AppError } from '#shared/errors.ts'
import { sendFiles } from './fileTransfer.ts'

const asked = {
  connectionId: 'c',
  location: { kind: 'task', task: 't' },
  folder: '/tmp',
  replace: false,
} as const
const signal = new AbortController().signal
const file = new File([new Uint8Array(UPLOAD_CHUNK_BYTES * 9 + 5)], 'big')

function createFakeBackend(onChunk: (count: number) => Promise<void>) {
  const pieces: number[] = []
  const received = { pieces, ended: false, cancelled: false }
  const files = {
    upload: async () => ({ id: 'u', existing: [] }),
    uploadPiece: async ({ base64 }: { base64: string }) => {
      received.pieces.push(atob(base64).length)
      await onChunk(received.pieces.length)
    },
    uploadEnd: async () => void (received.ended = true),
    uploadCancel: async () => void (received.cancelled = true),
  }
  return { heard: received, client: { files } }
}

it('sends several chunks at once and reports the acknowledged bytes', async () => {
  let resume = (): void => {}
  const fourth = new Promise<void>((resolve) => {
    resume = resolve
  })
  const { heard: received, client } = createFakeBackend(async (count) => {
    if (count === 4) resume()
    else if (count === 1) await fourth
  })
  const progress: number[] = []
  await sendFiles(client, asked, [{ name: 'big', file }], signal, ({ done }) => progress.push(done))
  expect(received).toMatchObject({ ended: true, cancelled: false })
  expect(received.pieces).toEqual([...Array.from({ length: 9 }, () => UPLOAD_CHUNK_BYTES), 5])
  expect(progress.at(-1)).toBe(file.size)
})

it('stops at the first failure and cancels the upload', async () => {
  const { heard: received, client } = createFakeBackend(async (count) => {
    if (count === 3) throw new AppError('link.lost', 'The connection was lost.')
  })
  const sending = sendFiles(client, asked, [{ name: 'big', file }], signal, () => {})
  await expect(sending).rejects.toMatchObject({ code: 'link.lost' })
  expect(received).toMatchObject({ ended: false, cancelled: true })
})
