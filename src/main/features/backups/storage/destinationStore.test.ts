import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import { openDatabase } from '#core/store/database.ts'
import { createDestinationStore, type CachedBackup, type DestinationStore } from './destinationStore.ts'

const backup = (path: string, version = '1'): CachedBackup => ({
  path,
  version,
  manifest: {
    format: 1,
    kind: 'volume',
    cluster: 'prod',
    name: 'data',
    service: null,
    node: 'node1',
    image: null,
    volume: null,
    createdAt: '2026-12-23T03:00:00.000Z',
    bytes: 1,
    file: 'a.tar.zst',
    storedBytes: 1,
    sha256: '',
    encrypted: false,
  },
})

let store: DestinationStore
let otherProcess: DestinationStore
beforeEach(() => {
  const folder = mkdtempSync(join(tmpdir(), 'destinations-'))
  const databases = [openDatabase(folder), openDatabase(folder)] as const
  store = createDestinationStore(databases[0])
  otherProcess = createDestinationStore(databases[1])
  store.save({
    name: 'nas',
    place: { kind: 'folder', path: folder },
    encrypted: false,
    seenAt: null,
    problem: null,
  })
  store.saveBackups('nas', [backup('b'), backup('c'), backup('d')])
  store.listBackups('nas')
  return () => {
    for (const database of databases) database.close()
    rmSync(folder, { recursive: true })
  }
})

test('applies its own changes without reading the other backups again', () => {
  const [unchanged] = store.listBackups('nas')
  store.saveBackups('nas', [backup('a'), { ...backup('c', '2'), fileProblem: 'missing' }])
  store.removeBackups('nas', ['d'])
  expect(store.listBackups('nas')).toEqual(otherProcess.listBackups('nas'))
  expect(store.listBackups('nas')[1]).toBe(unchanged)
})

test('sees the changes of another process', () => {
  otherProcess.removeBackups('nas', ['b', 'c'])
  expect(store.listBackups('nas')).toEqual([backup('d')])
})

test('forgets the backups of a removed destination', () => {
  store.remove('nas')
  expect(store.listBackups('nas')).toEqual([])
})
