import { execFileSync } from 'node:child_process'
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { AppError } from '../../../../shared/errors.ts'
import { UploadBuffer, moveScript } from './uploads.ts'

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

test(
  'merging into an existing folder keeps its other files and the permissions of replaced files',
  { tags: 'linux' },
  () => {
    const folder = mkdtempSync(join(tmpdir(), 'uploads-'))
    const files = (path: string, content: Readonly<Record<string, string>>): void => {
      for (const [name, text] of Object.entries(content)) {
        mkdirSync(join(folder, path, name, '..'), { recursive: true })
        writeFileSync(join(folder, path, name), text)
      }
    }
    files('-site', { 'index.html': 'old', 'kept.txt': 'kept' })
    chmodSync(join(folder, '-site/index.html'), 0o600)
    files('.new-0', { 'index.html': 'new', 'css/a b.css': 'style' })
    files('', { '.new-1': 'note' })
    const owner = `${process.getuid?.() ?? 0}:${process.getgid?.() ?? 0}`
    const pairs = ['./.new-0', './-site', './.new-1', './note.txt']
    execFileSync('sh', ['-c', moveScript, 'sh', folder, owner, ...pairs])
    expect(readdirSync(folder).sort()).toEqual(['-site', 'note.txt'])
    const text = (path: string): string => readFileSync(join(folder, '-site', path), 'utf8')
    expect([text('index.html'), text('kept.txt'), text('css/a b.css')]).toEqual(['new', 'kept', 'style'])
    expect(statSync(join(folder, '-site/index.html')).mode & 0o777).toBe(0o600)
    rmSync(folder, { recursive: true })
  },
)
