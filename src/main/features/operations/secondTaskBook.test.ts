import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { openStore, type Store } from '../../core/store/store.ts'
import { putBackSecondTasks, type PutBackParts } from './putBack.ts'
import { secondTaskBook } from './secondTaskBook.ts'
import { AppError } from '../../../shared/errors.ts'
import { emptyClusterState, type ClusterState } from '../../core/state/clusterState.ts'
import { serviceOf } from '../../../testing/services/sceneFixture.ts'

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

/** The store as a later process sees it. `isAlive`: whether the earlier process is still running. */
const next = (lives = false) => secondTaskBook(store.database, () => lives)

describe('temporary replica counts', () => {
  it('count as abandoned only if their process has exited', () => {
    const book = next()
    book.note('c1', web)
    expect(book.left()).toEqual([])
    expect(next().left()).toEqual([{ ...web, connectionId: 'c1' }])
    store.database.exec(`UPDATE second_tasks SET program = '1 another'`)
    expect(next(true).left()).toEqual([])
    expect(next(false).left()).toHaveLength(1)
    store.database.exec(`UPDATE second_tasks SET at = '2026-01-01T00:00:00.000Z'`)
    expect(next(true).left()).toHaveLength(1)
  })

  it('are deleted once restored, and with their connection', () => {
    const book = next()
    book.note('c1', web)
    book.note('c1', { ...web, id: 's2' })
    book.forget('c1', 's1')
    expect(next().left()).toMatchObject([{ id: 's2' }])
    store.connections.remove('c1')
    expect(next().left()).toEqual([])
  })
})

describe('temporary replica counts of a killed process', () => {
  /** Simulates the next Swarmdeck start, before the cluster state is known. */
  function started(run: PutBackParts['operations']['run']) {
    let picture: ClusterState | null = null
    const listeners = new Set<() => void>()
    const book = next()
    const stop = putBackSecondTasks({
      book,
      clusters: {
        picture: () => picture,
        onChange: (listener) => {
          listeners.add(listener)
          return () => listeners.delete(listener)
        },
      },
      operations: { run },
      log: () => {},
      caller: { via: 'desktop', user: 'ana' },
    })
    return {
      stop,
      watched: () => listeners.size,
      see: async (replicas: number) => {
        const one = serviceOf('web', { id: 's1', mode: { kind: 'replicated', replicas } })
        picture = { ...emptyClusterState({ state: 'idle' }), services: new Map([[one.id, one]]) }
        for (const listener of listeners) listener()
        await new Promise((resolve) => setImmediate(resolve))
      },
    }
  }
  const ran: unknown[] = []
  const running: PutBackParts['operations']['run'] = async (...given) => {
    ran.push(given)
    throw new AppError('internal', 'nothing follows in this test')
  }
  beforeEach(() => {
    ran.length = 0
    next().note('c1', web)
  })

  it('are restored once, as soon as the cluster state is known', async () => {
    const program = started(running)
    expect(ran).toEqual([])
    await program.see(2)
    await program.see(2)
    const action = { kind: 'service.scale', service: 's1', replicas: 1, from: 2 }
    expect(ran).toEqual([['c1', action, { via: 'desktop', user: 'ana' }]])
    expect(program.watched()).toBe(0)
  })

  it('are also restored for a service that was stopped', async () => {
    next().note('c1', { ...web, from: 3, to: 0 })
    await started(running).see(0)
    const action = { kind: 'service.scale', service: 's1', replicas: 3, from: 0 }
    expect(ran).toEqual([['c1', action, { via: 'desktop', user: 'ana' }]])
  })

  it('are retried at the next start after a failure, but dropped after a conflict', async () => {
    await started(() => Promise.reject(new AppError('swarm.noQuorum', 'No leader.'))).see(2)
    expect(next().left()).toHaveLength(1)
    await started(() => Promise.reject(new AppError('engine.conflict', 'Changed.'))).see(2)
    expect(next().left()).toEqual([])
  })

  it('are not restored if the service has a different count by now', async () => {
    await started(running).see(5)
    expect(ran).toEqual([])
    expect(next().left()).toEqual([])
  })
})
