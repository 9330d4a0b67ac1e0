import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { Operation } from '#shared/state/operation.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { openStore, type Store } from '#core/store/store.ts'
import { recordInterruptedBuilds } from '../apps/build/recordBuild.ts'
import { createAppStore } from '#core/store/appStore.ts'
import { nodeOf } from '#testing/services/swarmFixtures.ts'
import { emptyClusterState, type ClusterState } from '#core/state/clusterState.ts'
import { reportInterrupted } from './interruptedOperations.ts'
import { createOperationJournal } from './operationJournal.ts'

const draining: Operation = {
  id: 'o1',
  connectionId: 'c1',
  action: { kind: 'node.drain', node: 'node3', scaleUpFirst: true },
  title: 'Draining node3',
  commands: [],
  target: { kind: 'node', id: 'id-node3', name: 'node3' },
  state: 'running',
  progress: null,
  steps: [
    { title: 'Pause node3', state: 'done', detail: 'Nothing new is placed there' },
    { title: 'Wait until web runs elsewhere too', state: 'running', detail: '0 of 1' },
    { title: 'Drain node3', state: 'waiting', detail: '' },
  ],
  ending: 'stop',
  detail: '0 of 1',
  error: null,
  startedAt: '2026-01-01T10:00:00.000Z',
  endedAt: null,
  log: [{ at: '2026-01-01T10:00:00.000Z', text: 'what a program printed' }],
  undo: { kind: 'node.availability', node: 'id-node3', availability: 'active' },
}
let folder: string
let store: Store
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'cut-off-'))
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

/** Simulates the next Swarmdeck start, before the cluster state is known. */
function restart() {
  const records = createOperationJournal(store.database, () => false)
  const listed = new Map<string, Operation>()
  const listeners = new Set<() => void>()
  let state: ClusterState | null = null
  reportInterrupted({
    unfinished: records.abandoned(),
    clusters: {
      snapshot: () => state,
      onChange: (listener) => {
        listeners.add(listener)
        return () => listeners.delete(listener)
      },
    },
    operations: {
      addFinished: (operation) => void listed.set(operation.id, operation),
      clear: (ids) => {
        for (const id of ids) {
          listed.delete(id)
          records.forget(id)
        }
      },
    },
  })
  return {
    listed,
    watched: () => listeners.size,
    see: (...nodes: readonly SwarmNode[]) => {
      state = {
        ...emptyClusterState({ state: 'idle' }),
        synced: true,
        nodes: new Map(nodes.map((each) => [each.id, each])),
      }
      for (const listener of listeners) listener()
    },
  }
}

it('reports the leftovers of a restore after a crash', () => {
  const source = { destination: 'nas', copy: 'uploads.json', name: 'uploads' }
  const action = { kind: 'backup.restore', ...source, into: { kind: 'inPlace' }, stackFile: true } as const
  createOperationJournal(store.database).note({ ...draining, action, undo: null }, 'ana', [
    'web stays stopped',
  ])
  expect(restart().listed.get('o1')?.error?.message).toMatch(
    /started by ana, was interrupted when Swarmdeck exited\. web stays stopped\.$/,
  )
})

describe('an operation whose process was killed', () => {
  beforeEach(() => createOperationJournal(store.database, () => true).note(draining, 'ana'))

  it('is listed at the next start with the node state, the user and an undo', () => {
    const app = restart()
    expect(app.listed.size).toBe(0)
    app.see(nodeOf('node3', { availability: 'pause' }))
    expect(app.listed.get('o1')).toMatchObject({
      state: 'stopped',
      detail: 'node3 is still paused and accepts no new tasks',
      steps: [{ state: 'done' }, { state: 'skipped', detail: 'Interrupted' }, { state: 'skipped' }],
      error: { message: expect.stringContaining('started by ana'), details: { cutOff: true } },
      undo: { kind: 'node.availability', node: 'id-node3', availability: 'active' },
    })
  })

  it('is listed again at every start until the node is restored', () => {
    restart().see(nodeOf('node3', { availability: 'drain' }))
    const app = restart()
    app.see(nodeOf('node3', { availability: 'drain' }))
    expect(app.listed.get('o1')?.detail).toBe('node3 is still set to drain and accepts no tasks')
    app.see(nodeOf('node3'))
    expect(app.listed.size).toBe(0)
    expect(app.watched()).toBe(0)
    expect(createOperationJournal(store.database, () => false).abandoned()).toEqual([])
  })

  it('offers the undo once a down node is up again', () => {
    const app = restart()
    app.see(nodeOf('node3', { availability: 'drain', state: 'down' }))
    expect(app.listed.get('o1')).toMatchObject({ undo: null })
    app.see(nodeOf('node3', { availability: 'drain' }))
    expect(app.listed.get('o1')).toMatchObject({
      detail: 'node3 is still set to drain and accepts no tasks',
      undo: { kind: 'node.availability', availability: 'active' },
    })
  })

  it('is not listed if the node has been removed', () => {
    const app = restart()
    app.see(nodeOf('node2'))
    expect(app.listed.size).toBe(0)
  })

  it('is stored without its log', () => {
    const [left] = createOperationJournal(store.database, () => false).abandoned()
    expect(left?.operation.log).toEqual([])
  })
})

describe('an interrupted app deploy', () => {
  const deploy: Operation = {
    ...draining,
    action: {
      kind: 'app.deploy',
      app: 'shop',
      source: { url: 'https://git.example/shop', ref: '', path: '' },
      context: 'held',
      commit: 'b09e3d4a7f15',
      subject: 'Recommendations',
      type: 'nodejs',
      dockerfile: 'FROM node:24',
      keepsDockerfile: false,
      port: 3000,
      automatic: false,
    },
    undo: null,
  }
  beforeEach(() => createOperationJournal(store.database, () => true).note(deploy, 'ana'))

  it('is listed with the current state of the app, and recorded as a build once', () => {
    const app = restart()
    app.see()
    expect(app.listed.get('o1')).toMatchObject({ state: 'stopped', detail: 'shop was not created' })
    const records = createAppStore(store.database)
    for (let start = 0; start < 2; start += 1)
      recordInterruptedBuilds([{ operation: deploy, who: 'ana' }], records)
    expect(records.builds('c1', 'shop')).toMatchObject([
      { commit: 'b09e3d4a7f15', state: 'stopped', by: 'ana' },
    ])
  })
})

describe('a removal that was interrupted after the demotion', () => {
  const removal: Operation = {
    ...draining,
    action: { kind: 'node.remove', node: 'node3', force: false, was: 'manager' },
    undo: null,
  }
  beforeEach(() => createOperationJournal(store.database, () => true).note(removal, 'ana'))

  it('is listed even though the node is active, and offers to promote it again', () => {
    const app = restart()
    app.see(nodeOf('node3'))
    expect(app.listed.get('o1')).toMatchObject({
      detail: 'node3 was demoted from manager to worker',
      undo: { kind: 'node.role', node: 'id-node3', role: 'manager' },
    })
    app.see(nodeOf('node3', { role: 'manager' }))
    expect(app.listed.size).toBe(0)
  })

  it('offers to activate a drained node after it is promoted again', () => {
    const app = restart()
    app.see(nodeOf('node3', { availability: 'drain' }))
    expect(app.listed.get('o1')?.detail).toMatch(/^node3 was demoted from manager to worker; .*drain/)
    app.see(nodeOf('node3', { availability: 'drain', role: 'manager' }))
    expect(app.listed.get('o1')).toMatchObject({
      detail: 'node3 is still set to drain and accepts no tasks',
      undo: { kind: 'node.availability', availability: 'active' },
    })
  })

  it('is not listed if the node was already a worker', () => {
    const action = { kind: 'node.remove', node: 'node3', force: false, was: 'worker' } as const
    createOperationJournal(store.database, () => true).note({ ...removal, action }, 'ana')
    const app = restart()
    app.see(nodeOf('node3'))
    expect(app.listed.size).toBe(0)
  })
})

describe('an operation in progress', () => {
  it('is not reported as interrupted while its process is alive', () => {
    createOperationJournal(store.database).note(draining, 'ana')
    store.database.exec(
      `UPDATE unfinished_operations SET program = '1 other', at = '${new Date().toISOString()}'`,
    )
    expect(createOperationJournal(store.database, () => true).abandoned()).toEqual([])
  })

  it('is listed without waiting for the cluster state if it does not affect a node', () => {
    const action = { kind: 'cluster.rebalance', services: ['web'] } as const
    createOperationJournal(store.database).note(
      { ...draining, action: { ...action, services: ['web'] } },
      'ana',
    )
    const app = restart()
    expect(app.listed.get('o1')?.detail).toBe('The remaining steps were skipped')
    expect(app.watched()).toBe(0)
  })

  it('does not suggest continuing or undoing if neither is available', () => {
    const action = { kind: 'swarm.restore', backup: 'b1' } as const
    const steps: Operation['steps'] = [
      { title: 'Make node4 the only manager', state: 'running', detail: 'Forcing a new cluster on node4' },
    ]
    createOperationJournal(store.database).note({ ...draining, action, steps, undo: null }, 'ana')
    const operation = restart().listed.get('o1')
    expect(operation?.detail).toBe('It is not known whether node4 is the leader')
    expect(operation?.error?.hint).toMatch(/^Check the current state/)
    expect(operation?.log.map(({ text }) => text)).toContain('Or restore the previous state on node4:')
  })
})

it.each([
  ['ana', 1],
  ['a rule', 0],
])('lists an interrupted backup by %s %i times', (who, count) => {
  const action: Operation['action'] = {
    kind: 'backup.create',
    destination: 'nas',
    sources: [],
    meanwhile: 'run',
  }
  createOperationJournal(store.database).note({ ...draining, action }, who)
  expect(restart().listed.size).toBe(count)
})
