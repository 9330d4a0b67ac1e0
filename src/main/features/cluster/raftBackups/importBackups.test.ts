// @module-tag linux
import { execFileSync } from 'node:child_process'
import { copyFile, mkdir, mkdtemp, readdir, readFile, rm, stat, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { createNodeConnectionTable } from '#core/nodeConnections/nodeConnectionTable.ts'
import { sessionSecrets } from '#core/store/keychain.ts'
import { openStore } from '#core/store/store.ts'
import type { Backups } from './raftBackupStore.ts'
import { createFileBackups } from './fileBackupStore.ts'

const fixture = (name: string): string => join(import.meta.dirname, '../../../../testing/data/raft', name)
const { signal } = new AbortController()
const at = new Date('2026-01-31T10:00:00.000Z')
const node = '7xi9hywbz81q1gz2rbo6edoom'

describe('an archive without a manifest', () => {
  let parent = ''
  let folder = ''
  let backups: Backups
  const unnamed = (): null => null

  /** Creates an archive with the same file layout as a real Raft backup. */
  async function createArchive(
    name: string,
    addresses: object = { AdvertiseAddr: '10.0.0.11:2377' },
  ): Promise<string> {
    const swarm = join(parent, 'swarm')
    await mkdir(join(swarm, 'certificates'), { recursive: true })
    await mkdir(join(swarm, 'raft', 'wal-v3-encrypted'), { recursive: true })
    await copyFile(fixture('locked-node.crt'), join(swarm, 'certificates', 'swarm-node.crt'))
    await copyFile(fixture('locked-node.key'), join(swarm, 'certificates', 'swarm-node.key'))
    await writeFile(join(swarm, 'docker-state.json'), JSON.stringify(addresses))
    await writeFile(join(swarm, 'state.json'), JSON.stringify([{ node_id: node, addr: '10.0.0.12:2377' }]))
    await writeFile(
      join(swarm, 'raft', 'wal-v3-encrypted', `${'0'.repeat(120)}.wal`),
      Buffer.alloc(300_000, 7),
    )
    const names = await readdir(swarm, { recursive: true })
    for (const each of ['', ...names]) await utimes(join(swarm, each), at, at)
    const path = join(folder, name)
    execFileSync('tar', ['-C', parent, '-czf', path, 'swarm'])
    return path
  }

  beforeEach(async () => {
    parent = await mkdtemp(join(tmpdir(), 'swarmdeck-adopted-'))
    folder = join(parent, 'backups')
    backups = createFileBackups(folder, unnamed)
    // Call `list` once, because it creates the backup folder.
    expect(await backups.list()).toEqual([])
  })
  afterEach(() => rm(parent, { recursive: true, force: true }))

  it('is listed with metadata from its contents and can be read', async () => {
    const path = await createArchive('prod-eu-node3-2026-01-31-1004.tar.gz')
    const [found] = await backups.list()
    expect(found).toMatchObject({
      id: 'prod-eu-node3-2026-01-31-1004',
      swarmId: '5d90ude1lh0jh9djw8hkzwhfl',
      connectionName: 'prod-eu-node3',
      node,
      nodeAddress: '10.0.0.11',
      engineVersion: '',
      autolock: true,
      at: at.toISOString(),
      path,
    })
    expect((await stat(path)).mode & 0o777).toBe(0o600)
    const chunks: Uint8Array[] = []
    for await (const chunk of backups.read(found?.id ?? '', signal)) chunks.push(chunk)
    expect(Buffer.concat(chunks).equals(await readFile(path))).toBe(true)
    expect(await createFileBackups(folder, unnamed).list()).toEqual([found])
  })

  it('can have any file name and is deleted with its manifest', async () => {
    await createArchive('größe.eu node1-2026-01-31-1004 (1).tar.gz')
    const [[found], again] = await Promise.all([backups.list(), backups.list()])
    expect(found?.id).toMatch(/^20260131T100000Z-gr--e-eu-node1-[0-9a-f]{6}$/)
    expect(again).toEqual([found])
    await backups.remove(found?.id ?? '')
    expect(await readdir(folder)).toEqual([])
  })

  it('shows the hostname once any connection has seen the node', async () => {
    await createArchive('one.tar.gz')
    const store = await openStore({ dataDir: parent, secrets: sessionSecrets('a test'), log: () => {} })
    const links = createNodeConnectionTable(store.database)
    backups = createFileBackups(folder, links.nameOf)
    expect(await backups.list()).toMatchObject([{ node }])
    const endpoint = { kind: 'local', socket: '/run/docker.sock' } as const
    store.connections.insert({
      id: 'c1',
      name: 'prod',
      readOnly: false,
      endpoint,
      createdAt: at.toISOString(),
    })
    const seen = { nodeId: node, address: '', manager: true, way: null, own: null, seenAt: at.toISOString() }
    links.put('c1', [{ ...seen, hostname: 'node3' }])
    expect(await backups.list()).toMatchObject([{ node: 'node3' }])
    expect(await backups.get('one')).toMatchObject({ node: 'node3' })
    store.close()
  })

  it('takes its address from the manager list if it has no advertise address', async () => {
    await createArchive('one.tar.gz', { ListenAddr: '0.0.0.0:2377' })
    expect(await backups.list()).toMatchObject([{ nodeAddress: '10.0.0.12' }])
  })

  it('is not listed until it is complete', async () => {
    const path = await createArchive('one.tar.gz')
    const whole = await readFile(path)
    await writeFile(path, whole.subarray(0, whole.length - 20))
    expect(await backups.list()).toEqual([])
    await writeFile(path, whole)
    expect(await backups.list()).toHaveLength(1)
  })

  it('is ignored if it is not a manager backup', async () => {
    await writeFile(join(folder, 'notes.tar.gz'), 'no archive')
    const path = join(folder, 'other.tar.gz')
    execFileSync('tar', ['-C', join(import.meta.dirname, '../../../../testing/data'), '-czf', path, 'raft'])
    expect(await backups.list()).toEqual([])
    expect((await readdir(folder)).sort()).toEqual(['notes.tar.gz', 'other.tar.gz'])
  })
})
