import { expect, it } from 'vitest'
import { uploadPiece } from '../../../shared/contract/tasks.ts'
import { AppError } from '../../../shared/errors.ts'
import { sendFiles } from './transfer.ts'

const asked = { connectionId: 'c', task: 't', folder: '/tmp', replace: false }
const never = new AbortController().signal
const file = new File([new Uint8Array(uploadPiece * 9 + 5)], 'big')

function program(take: (count: number) => Promise<void>) {
  const pieces: number[] = []
  const heard = { pieces, ended: false, cancelled: false }
  const tasks = {
    upload: async () => ({ id: 'u', existing: [] }),
    uploadPiece: async ({ base64 }: { base64: string }) => {
      heard.pieces.push(atob(base64).length)
      await take(heard.pieces.length)
    },
    uploadEnd: async () => void (heard.ended = true),
    uploadCancel: async () => void (heard.cancelled = true),
  }
  return { heard, client: { tasks } }
}

it('sends several chunks at once and reports the acknowledged bytes', async () => {
  let goOn = (): void => {}
  const fourth = new Promise<void>((resolve) => {
    goOn = resolve
  })
  const { heard, client } = program(async (count) => {
    if (count === 4) goOn()
    else if (count === 1) await fourth
  })
  const progress: number[] = []
  await sendFiles(client, asked, [{ name: 'big', file }], never, ({ done }) => progress.push(done))
  expect(heard).toMatchObject({ ended: true, cancelled: false })
  expect(heard.pieces).toEqual([...Array.from({ length: 9 }, () => uploadPiece), 5])
  expect(progress.at(-1)).toBe(file.size)
})

it('stops at the first failure and cancels the upload', async () => {
  const { heard, client } = program(async (count) => {
    if (count === 3) throw new AppError('link.lost', 'The link broke.')
  })
  const sending = sendFiles(client, asked, [{ name: 'big', file }], never, () => {})
  await expect(sending).rejects.toMatchObject({ code: 'link.lost' })
  expect(heard).toMatchObject({ ended: false, cancelled: true })
})
