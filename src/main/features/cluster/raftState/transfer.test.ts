import { createHash, randomBytes } from 'node:crypto'
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { Glimpse } from '../../../core/actions/steps.ts'
import { breakingShell, type BreakingShell } from '../../../../testing/cluster/shellFixture.ts'
import { fetched, sent } from './transfer.ts'
import { makeWorkplace, type Workplace } from './workplace.ts'

const { signal } = new AbortController()
const content = randomBytes(18 * 1024 * 1024 + 12345)
const sha256 = createHash('sha256').update(content).digest('hex')
const archive = { bytes: content.length, sha256 }
const limits = { signal, limitMs: 10_000 }

async function spoken(from: AsyncGenerator<Glimpse, unknown>): Promise<string[]> {
  const said: string[] = []
  for await (const { detail } of from) said.push(detail)
  return said
}

describe('archive transfers', () => {
  let root = ''
  let link: BreakingShell
  let place: Workplace
  beforeEach(async () => {
    root = mkdtempSync(join(tmpdir(), 'swarmdeck-transfer-'))
    link = breakingShell()
    place = await makeWorkplace(link.shell, root, signal)
  })
  afterEach(() => rmSync(root, { recursive: true, force: true }))

  const fetchedWhole = async (about = archive): Promise<Buffer> => {
    const pieces: Uint8Array[] = []
    const counter = { done: 0, waiting: '' }
    for await (const piece of fetched(place, 'archive', about, { counter, ...limits })) pieces.push(piece)
    expect(counter.done).toBe(about.bytes)
    return Buffer.concat(pieces)
  }

  it('uses a private working directory', () => {
    expect(place.dir.startsWith(`${root}/swarmdeck-`)).toBe(true)
    expect(statSync(place.dir).mode & 0o777).toBe(0o700)
  })

  it('downloads the whole archive', async () => {
    writeFileSync(join(place.dir, 'archive'), content)
    expect((await fetchedWhole()).equals(content)).toBe(true)
  })

  it.each([0, 1, 1024 * 1024, 5_000_001])(
    'resumes a download that was interrupted after %i bytes',
    async (bytes) => {
      writeFileSync(join(place.dir, 'archive'), content)
      link.breakNext(1, bytes)
      expect((await fetchedWhole()).equals(content)).toBe(true)
    },
  )

  it('rejects a corrupted download', async () => {
    const changed = Buffer.from(content)
    changed[100] = (changed[100] ?? 0) ^ 1
    writeFileSync(join(place.dir, 'archive'), changed)
    await expect(fetchedWhole()).rejects.toMatchObject({ code: 'backup.damaged' })
  })

  it('rejects a truncated download', async () => {
    writeFileSync(join(place.dir, 'archive'), content.subarray(0, 1000))
    await expect(fetchedWhole()).rejects.toMatchObject({ code: 'backup.damaged' })
  })

  it('fails immediately if the file is missing', async () => {
    rmSync(place.dir, { recursive: true })
    await expect(fetchedWhole()).rejects.toMatchObject({ code: 'host.commandFailed' })
  })

  it('stops when the user cancels', async () => {
    writeFileSync(join(place.dir, 'archive'), content)
    const stop = new AbortController()
    const counter = { done: 0, waiting: '' }
    const reading = (async () => {
      for await (const _ of fetched(place, 'archive', archive, {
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
    const said = await spoken(sent(place, 'archive', archive, read, limits))
    expect(readFileSync(join(place.dir, 'archive')).equals(content)).toBe(true)
    expect(readdirSync(place.dir)).not.toContain('archive.part')
    expect(said[0]).toBe('Sent 0 B of 18 MiB')
  })

  it('restarts an upload after a lost connection', async () => {
    link.breakNext(1)
    await spoken(sent(place, 'archive', archive, read, limits))
    expect(readFileSync(join(place.dir, 'archive')).equals(content)).toBe(true)
  })

  it('rejects an upload with the wrong checksum', async () => {
    const other = { ...archive, sha256: sha256.replace(/^./, (first) => (first === '0' ? '1' : '0')) }
    await expect(spoken(sent(place, 'archive', other, read, limits))).rejects.toMatchObject({
      code: 'backup.damaged',
    })
  })

  it('rethrows errors from the upload source', async () => {
    async function* damaged(): AsyncGenerator<Uint8Array> {
      yield content.subarray(0, 10)
      throw new Error('the file changed')
    }
    await expect(spoken(sent(place, 'archive', archive, damaged, limits))).rejects.toThrow('the file changed')
  })
})
