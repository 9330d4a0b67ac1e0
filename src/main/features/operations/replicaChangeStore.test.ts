import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { openStore, type Store } from '#core/store/store.ts'
import { createReplicaChangeStore } from './replicaChangeStore.ts'

const web = { id: 's1', name: 'web', from: 1, to: 2 }
let folder: string
let store: Store
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'second-'))
  store = await openStore({
    dataDir: folder,
    secrets: {
      persistent: false,
      reason: 'tests',
      seal: () => Promise.reject(new Error('never asked')),
      open: () => Promise.reject(new Error('never asked')),
    },
    log: () => {},
  })
  const endpoint = { kind: 'local', socket: '/var/run/docker.sock' } as const
  store.connections.insert({ id: 'c1', name: 'lab', readOnly: false, endpoint, createdAt: '2026-01-01' })
})
afterEach(() => {
  store.close()
  rmSync(folder, { recursive: true, force: true })
})

/** Opens the store as a new process would. Set `isAlive` if the earlier process is still running. */
const reopen = (isAlive = false) => createReplicaChangeStore(store.database, () => isAlive)

describe('temporary replica counts', () => {
  it('count as abandoned only if their process has exited', () => {
    const journal = reopen()
    journal.save('c1', web)
    expect(journal.list()).toMatchObject([{ owner: 'self' }])
    expect(reopen().list()).toEqual([{ ...web, owner: 'exited', connectionId: 'c1' }])
    store.database.exec(`UPDATE second_tasks SET program = '1 another'`)
    expect(reopen(true).list()).toMatchObject([{ owner: 'other' }])
    expect(reopen(false).list()).toMatchObject([{ owner: 'exited' }])
    store.database.exec(`UPDATE second_tasks SET at = '2026-01-01T00:00:00.000Z'`)
    expect(reopen(true).list()).toMatchObject([{ owner: 'exited' }])
  })

  it('are deleted when they are restored or their connection is deleted', () => {
    const journal = reopen()
    journal.save('c1', web)
    journal.save('c1', { ...web, id: 's2' })
    journal.remove('c1', 's1')
    expect(reopen().list()).toMatchObject([{ id: 's2' }])
    store.connections.remove('c1')
    expect(reopen().list()).toEqual([])
  })
})
