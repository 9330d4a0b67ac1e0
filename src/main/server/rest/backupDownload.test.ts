import { expect, it, onTestFinished } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import { toPieces } from '#core/downloads/toPieces.ts'

async function download(bytes: number, fails: boolean) {
  async function* read(): AsyncGenerator<Uint8Array> {
    yield Buffer.alloc(bytes, 'x')
    if (fails) throw new AppError('backup.damaged', 'The data is damaged.')
  }
  const host = await startTestHost({
    backups: {
      async *download() {
        yield { kind: 'begin', name: 'ü "a"\n', bytes }
        yield* toPieces(read())
      },
    },
  })
  onTestFinished(() => host.close())
  return sendRequest(host, 'GET', '/api/backups/download?connection=c1&destination=s3&copy=a&path=/a')
}

it('sends a file as an attachment', async () => {
  const { text, headers } = await download(500_000, false)
  expect(text).toBe('x'.repeat(500_000))
  const [, name = ''] = headers.get('content-disposition')?.split("attachment; filename*=UTF-8''") ?? []
  expect(decodeURIComponent(name)).toBe('ü "a"\n')
})

it('does not complete the response if the source fails after its last byte', async () => {
  expect(await download(10, true)).toMatchObject({ status: 409, json: { code: 'backup.damaged' } })
  await expect(download(2 * 192 * 1024, true)).rejects.toThrow(/terminated|fetch failed/)
})
