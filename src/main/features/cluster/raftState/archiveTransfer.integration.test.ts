// @module-tag linux
import { createHash, randomBytes } from 'node:crypto'
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { StepProgress } from '#core/actions/steps.ts'
import { createFlakyShell, type FlakyShell } from '#testing/cluster/shellFixture.ts'
import { downloadArchive, uploadArchive } from './archiveTransfer.ts'
import { createWorkDir, type WorkDir } from '#core/dockerRestart/workDir.ts'

const { signal } = new AbortController()
const content = randomBytes(18 * 1024 * 1024 + 12345)
const sha256 = createHash('sha256').update(content).digest('hex')
const archive = { bytes: content.length, sha256 }
const limits = { signal, limitMs: 10_000 }

async function collectMessages(from: AsyncGenerator<StepProgress, unknown>): Promise<string[]> {
  const messages: string[] = []
  for await (const { detail } of from) messages.push(detail)
  return messages
}

describe('archive transfers', () => {
  let root = ''
  let connection: FlakyShell
  let workDir: WorkDir
  beforeEach(async () => {
    root = mkdtempSync(join(tmpdir(), 'swarmdeck-transfer-'))
    connection = createFlakyShell()
    workDir = await createWorkDir(connection.shell, root, signal)
  })
  afterEach(() => rmSync(root, { recursive: true, force: true }))

  const downloadAll = async (expected = archive): Promise<Buffer> => {
    const chunks: Uint8Array[] = []
    const counter = { done: 0, waiting: '' }
    for await (const chunk of downloadArchive(workDir, 'archive', expected, { counter, ...limits }))
      chunks.push(chunk)
    expect(counter.done).toBe(expected.bytes)
    return Buffer.concat(chunks)
  }

  it('uses a private working directory', () => {
    expect(workDir.dir.startsWith(`${root}/swarmdeck-`)).toBe(true)
    expect(statSync(workDir.dir).mode & 0o777).toBe(0o700)
  })

  it('downloads the whole archive', async () => {
    writeFileSync(join(workDir.dir, 'archive'), content)
    expect((await downloadAll()).equals(content)).toBe(true)
  })

  it.each([0, 1, 1024 * 1024, 5_000_001])(
    'resumes a download that was interrupted after %i bytes',
    async (bytes) => {
      writeFileSync(join(workDir.dir, 'archive'), content)
      connection.breakNext(1, bytes)
      expect((await downloadAll()).equals(content)).toBe(true)
    },
  )

  it('rejects a corrupted download', async () => {
    const changed = Buffer.from(content)
    changed[100] = (changed[100] ?? 0) ^ 1
    writeFileSync(join(workDir.dir, 'archive'), changed)
    await expect(downloadAll()).rejects.toMatchObject({ code: 'backup.damaged' })
  })

  it('rejects a truncated download', async () => {
    writeFileSync(join(workDir.dir, 'archive'), content.subarray(0, 1000))
    await expect(downloadAll()).rejects.toMatchObject({ code: 'backup.damaged' })
  })

  it('fails immediately if the file is missing', async () => {
    rmSync(workDir.dir, { recursive: true })
    await expect(downloadAll()).rejects.toMatchObject({ code: 'host.commandFailed' })
  })

  it('stops when the user cancels', async () => {
    writeFileSync(join(workDir.dir, 'archive'), content)
    const stop = new AbortController()
    const counter = { done: 0, waiting: '' }
    const reading = (async () => {
      for await (const _ of downloadArchive(workDir, 'archive', archive, {
        counter,
        signal: stop.signal,
        limitMs: 10_000,
      }))
        stop.abort()
    })()
    await expect(reading).rejects.toMatchObject({ name: 'AbortError' })
  })

  async function* read(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < content.length; at += 1_000_000) yield content.subarray(at, at + 1_000_000)
  }

  it('uploads atomically and reports progress', async () => {
    const messages = await collectMessages(uploadArchive(workDir, 'archive', archive, read, limits))
    expect(readFileSync(join(workDir.dir, 'archive')).equals(content)).toBe(true)
    expect(readdirSync(workDir.dir)).not.toContain('archive.part')
    expect(messages[0]).toBe('Sent 0 B of 18 MiB')
  })

  it('restarts an upload after a lost connection', async () => {
    connection.breakNext(1)
    await collectMessages(uploadArchive(workDir, 'archive', archive, read, limits))
    expect(readFileSync(join(workDir.dir, 'archive')).equals(content)).toBe(true)
  })

  it('rejects an upload with the wrong checksum', async () => {
    const other = { ...archive, sha256: sha256.replace(/^./, (first) => (first === '0' ? '1' : '0')) }
    await expect(
      collectMessages(uploadArchive(workDir, 'archive', other, read, limits)),
    ).rejects.toMatchObject({
      code: 'backup.damaged',
    })
  })

  it('rethrows errors from the upload source', async () => {
    async function* damaged(): AsyncGenerator<Uint8Array> {
      yield content.subarray(0, 10)
      throw new Error('the file changed')
    }
    await expect(
      collectMessages(uploadArchive(workDir, 'archive', archive, damaged, limits)),
    ).rejects.toThrow('the file changed')
  })
})
