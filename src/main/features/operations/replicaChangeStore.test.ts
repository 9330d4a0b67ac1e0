import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { openStore, type Store } from '../../core/store/store.ts'
import { restoreReplicas, type RestoreReplicasDeps } from './restoreReplicas.ts'
import { createReplicaChangeStore } from './replicaChangeStore.ts'
import { AppError } from '../../../shared/errors.ts'
import { emptyClusterState, type ClusterState } from '../../core/state/clusterState.ts'
import { serviceOf } from '../../../testing/services/swarmFixtures.ts'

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
    expect(journal.abandoned()).toEqual([])
    expect(reopen().abandoned()).toEqual([{ ...web, connectionId: 'c1' }])
    store.database.exec(`UPDATE second_tasks SET program = '1 another'`)
    expect(reopen(true).abandoned()).toEqual([])
    expect(reopen(false).abandoned()).toHaveLength(1)
    store.database.exec(`UPDATE second_tasks SET at = '2026-01-01T00:00:00.000Z'`)
    expect(reopen(true).abandoned()).toHaveLength(1)
  })

  it('are deleted when they are restored or their connection is deleted', () => {
    const journal = reopen()
    journal.save('c1', web)
    journal.save('c1', { ...web, id: 's2' })
    journal.remove('c1', 's1')
    expect(reopen().abandoned()).toMatchObject([{ id: 's2' }])
    store.connections.remove('c1')
    expect(reopen().abandoned()).toEqual([])
  })
})

describe('temporary replica counts of a killed process', () => {
  /** Simulates the next Swarmdeck start, before the cluster state is known. */
  function restart(run: RestoreReplicasDeps['operations']['run']) {
    let state: ClusterState | null = null
    const listeners = new Set<() => void>()
    const journal = reopen()
    const stop = restoreReplicas({
      store: journal,
      clusters: {
        snapshot: () => state,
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
        state = { ...emptyClusterState({ state: 'idle' }), services: new Map([[one.id, one]]) }
        for (const listener of listeners) listener()
        await new Promise((resolve) => setImmediate(resolve))
      },
    }
  }
  const ran: unknown[] = []
  const running: RestoreReplicasDeps['operations']['run'] = async (...args) => {
    ran.push(args)
    throw new AppError('internal', 'nothing follows in this test')
  }
  beforeEach(() => {
    ran.length = 0
    reopen().save('c1', web)
  })

  it('are restored once, as soon as the cluster state is known', async () => {
    const app = restart(running)
    expect(ran).toEqual([])
    await app.see(2)
    await app.see(2)
    const action = { kind: 'service.scale', service: 's1', replicas: 1, from: 2 }
    expect(ran).toEqual([['c1', action, { via: 'desktop', user: 'ana' }]])
    expect(app.watched()).toBe(0)
  })

  it('are also restored for a service that was stopped', async () => {
    reopen().save('c1', { ...web, from: 3, to: 0 })
    await restart(running).see(0)
    const action = { kind: 'service.scale', service: 's1', replicas: 3, from: 0 }
    expect(ran).toEqual([['c1', action, { via: 'desktop', user: 'ana' }]])
  })

  it('are retried at the next start after a failure, but dropped after a conflict', async () => {
    await restart(() => Promise.reject(new AppError('swarm.noQuorum', 'No leader.'))).see(2)
    expect(reopen().abandoned()).toHaveLength(1)
    await restart(() => Promise.reject(new AppError('engine.conflict', 'Changed.'))).see(2)
    expect(reopen().abandoned()).toEqual([])
  })

  it('are not restored if the service has since been scaled to another count', async () => {
    await restart(running).see(5)
    expect(ran).toEqual([])
    expect(reopen().abandoned()).toEqual([])
  })
})
