import { createHash } from 'node:crypto'
import { appendFile, mkdir, mkdtemp, readdir, rm, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { Backup } from '#shared/model/swarm/swarm.ts'
import { expectMode } from '#testing/platform/platformFixture.ts'
import type { Backups } from './raftBackupStore.ts'
import { createFileBackups } from './fileBackupStore.ts'

const facts = {
  swarmId: 'swarm1',
  connectionName: 'production',
  node: 'node1',
  nodeAddress: '10.0.0.11',
  engineVersion: '20.10.24',
  autolock: false,
  at: '2026-01-31T10:00:00.000Z',
}
const content = Buffer.alloc(700_000, 'raft')
const { signal } = new AbortController()

async function* inChunks(bytes: Buffer, chunkBytes = 100_000): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes)
}

async function collect(bytes: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const chunks: Uint8Array[] = []
  for await (const chunk of bytes) chunks.push(chunk)
  return Buffer.concat(chunks)
}

describe('backups in a folder', () => {
  let parent = ''
  let folder = ''
  let backups: Backups
  const addBackup = (overrides: Partial<typeof facts> = {}): Promise<Backup> =>
    backups.add({ ...facts, ...overrides }, inChunks(content), signal)

  beforeEach(async () => {
    parent = await mkdtemp(join(tmpdir(), 'swarmdeck-backups-'))
    folder = join(parent, 'backups')
    backups = createFileBackups(folder, () => null)
  })
  afterEach(() => rm(parent, { recursive: true, force: true }))

  it('returns the stored archive with its size and checksum', async () => {
    const added = await addBackup()
    expect(added).toMatchObject({
      ...facts,
      bytes: content.length,
      sha256: createHash('sha256').update(content).digest('hex'),
      path: join(folder, `${added.id}.tar.gz`),
    })
    expect(await collect(backups.read(added.id, signal))).toEqual(content)
    expect(await backups.get(added.id)).toEqual(added)
  })

  it('makes the files readable only by their owner', async () => {
    const { id, path } = await addBackup()
    expectMode(folder, 0o700)
    expectMode(path, 0o600)
    expectMode(join(folder, `${id}.json`), 0o600)
  })

  it('starts empty and lists the newest backup first', async () => {
    expect(await backups.list()).toEqual([])
    const [old, recent] = [await addBackup(), await addBackup({ at: '2026-02-01T10:00:00.000Z' })]
    expect((await backups.list()).map(({ id }) => id)).toEqual([recent.id, old.id])
  })

  it('gives distinct IDs to backups of the same node in the same second', async () => {
    const [one, other] = [await addBackup(), await addBackup()]
    expect(one.id).not.toBe(other.id)
  })

  it('derives a safe file name from any hostname', async () => {
    const { id } = await addBackup({ node: '../../etc/passwd üü' })
    expect(id).toMatch(/^[A-Za-z0-9_-]+$/)
    expect(await collect(backups.read(id, signal))).toEqual(content)
  })

  it('leaves no files and rethrows if the source fails', async () => {
    async function* breaking(): AsyncGenerator<Uint8Array> {
      yield content
      throw new Error('connection lost')
    }
    await expect(backups.add(facts, breaking(), signal)).rejects.toThrow('connection lost')
    expect(await readdir(folder)).toEqual([])
  })

  it('leaves no files if canceled', async () => {
    const stop = new AbortController()
    async function* stopped(): AsyncGenerator<Uint8Array> {
      yield content
      stop.abort()
      yield content
    }
    await expect(backups.add(facts, stopped(), stop.signal)).rejects.toMatchObject({ name: 'AbortError' })
    expect(await readdir(folder)).toEqual([])
  })

  it('reports a write failure', async () => {
    await writeFile(folder, 'a file where the folder should be')
    await expect(addBackup()).rejects.toMatchObject({ code: 'store.failed' })
  })

  it('yields no data from a modified archive', async () => {
    const { id, path } = await addBackup()
    await writeFile(path, Buffer.alloc(content.length, 'tfar'))
    const got: Uint8Array[] = []
    const reading = (async () => {
      for await (const chunk of backups.read(id, signal)) got.push(chunk)
    })()
    await expect(reading).rejects.toMatchObject({ code: 'backup.damaged' })
    expect(got).toEqual([])
  })

  it('rejects an archive that was extended or truncated', async () => {
    const { id, path } = await addBackup()
    await appendFile(path, 'x')
    await expect(collect(backups.read(id, signal))).rejects.toMatchObject({
      code: 'backup.damaged',
      message: expect.stringContaining('700001 bytes instead of 700000'),
    })
    await writeFile(path, '')
    await expect(collect(backups.read(id, signal))).rejects.toMatchObject({ code: 'backup.damaged' })
  })

  it('omits a backup with a damaged manifest but can still delete it', async () => {
    const [good, bad] = [await addBackup(), await addBackup()]
    await writeFile(join(folder, `${bad.id}.json`), '{"id":')
    expect((await backups.list()).map(({ id }) => id)).toEqual([good.id])
    await expect(backups.get(bad.id)).rejects.toMatchObject({ code: 'backup.damaged' })
    await backups.remove(bad.id)
    expect((await readdir(folder)).filter((name) => name.startsWith(bad.id))).toEqual([])
  })

  it('ignores a manifest whose archive is missing', async () => {
    const { id, path } = await addBackup()
    await rm(path)
    expect(await backups.list()).toEqual([])
    await expect(backups.get(id)).rejects.toMatchObject({ code: 'backup.notFound' })
    await expect(collect(backups.read(id, signal))).rejects.toMatchObject({ code: 'backup.notFound' })
  })

  it('deletes both files', async () => {
    const { id } = await addBackup()
    await backups.remove(id)
    expect(await readdir(folder)).toEqual([])
    await expect(backups.remove(id)).rejects.toMatchObject({ code: 'backup.notFound' })
  })

  it('never accesses files outside its folder, regardless of the ID', async () => {
    await mkdir(folder)
    await writeFile(join(parent, 'other.json'), '{}')
    await writeFile(join(parent, 'other.tar.gz'), 'x')
    for (const id of ['../other', '/etc/passwd', '', '.', 'a/../../other']) {
      await expect(backups.get(id)).rejects.toMatchObject({ code: 'backup.notFound' })
      await expect(backups.remove(id)).rejects.toMatchObject({ code: 'backup.notFound' })
    }
    expect((await readdir(parent)).sort()).toEqual(['backups', 'other.json', 'other.tar.gz'])
  })

  it('deletes abandoned partial files but not recent ones', async () => {
    await mkdir(folder)
    const [dead, live] = [join(folder, 'a.tar.gz.part'), join(folder, 'b.tar.gz.part')]
    for (const path of [dead, live]) await writeFile(path, 'half')
    const longAgo = new Date(Date.now() - 2 * 86400_000)
    await utimes(dead, longAgo, longAgo)
    expect(await backups.list()).toEqual([])
    expect(await readdir(folder)).toEqual(['b.tar.gz.part'])
  })
})
