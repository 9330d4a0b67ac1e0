import type { DatabaseSync } from 'node:sqlite'
import { setImmediate } from 'node:timers/promises'
import { beforeEach, describe, expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { STOPPED_LABEL } from '#shared/model/swarm/service.ts'
import { FakeDataSwarm } from '#testing/backups/fakeDataSwarm.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { openMemoryDatabase } from '#core/store/database.ts'
import { scaledTo } from '../storage/stopServices.ts'
import { createPauseStore } from './pauseStore.ts'
import { createReplicaChangeStore } from './replicaChangeStore.ts'
import { createServiceResumer, RESUME_INTERVAL_MS, type ResumeDeps } from './resumeServices.ts'

let database: DatabaseSync
let swarm: FakeDataSwarm
let overrides: Partial<ClusterState>
let isOperationRunning: boolean
let app: ReturnType<typeof start>
const run = vi.fn<ResumeDeps['operations']['run']>()

function start(isSettling = () => false) {
  const stores = {
    replicas: createReplicaChangeStore(database, () => true),
    pauses: createPauseStore(database),
  }
  const resumer = createServiceResumer({
    ...stores,
    clusters: {
      snapshot: () => ({ ...swarm.state(), ...overrides }),
      engine: async () => swarm.node1.engine,
    },
    nodeHost: async () => swarm.node2.host,
    operations: { run, hasScaled: () => isOperationRunning },
    isSettling,
    log: () => {},
    caller: { via: 'desktop', user: 'ana' },
    signal: new AbortController().signal,
  })
  return { ...stores, ...resumer }
}

async function checksAfter(seconds: number) {
  for (let ms = 0; ms < seconds * 1000; ms += RESUME_INTERVAL_MS) {
    app.poll()
    await setImmediate()
  }
  return app.checks('c1')
}

beforeEach(() => {
  database = openMemoryDatabase()
  database.exec('PRAGMA foreign_keys = OFF')
  swarm = new FakeDataSwarm()
  overrides = {}
  isOperationRunning = false
  run.mockReset()
  app = start()
  return () => database.close()
})

describe('a paused container', () => {
  const state = () => swarm.node2.containers.get('db.1')?.state
  beforeEach(() => {
    swarm.node2.addContainer('db.1', {}, 'paused')
    const containers = [{ id: 'db.1', name: 'db' }]
    app.pauses.save('c1', { helperId: 'helper', nodeId: 'id-node2', hostname: 'node2', containers })
  })

  it('stays paused while its backup runs', async () => {
    await app.resumeNow('c1', ['id-node2'])
    expect([await checksAfter(150), state()]).toEqual([[], 'paused'])
  })

  it.each([
    ['its backup gave up', () => app.pauses.abandon('helper')],
    ['a restart', () => void (app = start())],
  ])('is a failure until its node responds, after %s', async (_, abandon) => {
    swarm.node2.isReachable = false
    abandon()
    expect(await checksAfter(30)).toMatchObject([{ state: 'unknown' }])
    expect(await checksAfter(3600)).toMatchObject([
      { text: 'db was left paused', because: expect.stringContaining('“docker unpause db.1” on node2') },
    ])
    expect(app.checks('c2')).toEqual([])
    swarm.node2.isReachable = true
    expect([await checksAfter(20), state()]).toMatchObject([[{ state: 'ok' }], 'running'])
    expect(app.pauses.list()).toEqual([])
  })

  it('is no failure while the network returns after a wake', async () => {
    swarm.node2.isReachable = false
    app = start(() => true)
    expect(await checksAfter(150)).toMatchObject([{ state: 'unknown' }])
  })

  it('is unknown right after a restart, and can be unpaused on request', async () => {
    app = start()
    expect(app.checks('c1')).toMatchObject([{ state: 'unknown' }])
    await app.resumeNow('c1', ['id-node2'])
    expect(state()).toBe('running')
  })

  it('is left alone while the user has disconnected the cluster', async () => {
    overrides = { link: { state: 'idle' }, nodes: new Map() }
    app = start()
    await checksAfter(10)
    expect([state(), app.pauses.list().length]).toEqual(['paused', 1])
  })

  it('is forgotten without a recovery if its node was removed', async () => {
    overrides = { nodes: new Map() }
    app = start()
    expect([await checksAfter(10), app.pauses.list()]).toEqual([[], []])
  })
})

describe('a stopped service', () => {
  let web: ReturnType<FakeDataSwarm['addService']>
  beforeEach(() => {
    // The cached state still shows one replica.
    web = swarm.addService('web', [])
    web.spec = scaledTo(web.spec, 0)
    app.replicas.save('c1', { id: web.model.id, name: 'web', from: 3, to: 0 })
  })

  it.each([false, true])('is a failure until it can be started (after a restart: %s)', async (restarts) => {
    if (restarts) app = start()
    run.mockRejectedValue(new AppError('swarm.noQuorum', 'No leader.'))
    expect(await checksAfter(600)).toMatchObject([
      { text: 'web was left stopped', because: expect.stringContaining('docker service scale web=3') },
    ])
    run.mockReset()
    expect(await checksAfter(20)).toMatchObject([{ state: 'ok' }])
    expect(run.mock.calls).toMatchObject([
      ['c1', { kind: 'service.scale', replicas: 3, from: 0, stackFile: false }, {}],
    ])
  })

  it.each([
    ['this process', () => void (isOperationRunning = true)],
    ['another process', () => database.exec(`UPDATE second_tasks SET program = '1 another'`)],
  ])('stays stopped while %s needs that, and is a failure only during an outage', async (_, hold) => {
    hold()
    expect(await checksAfter(150)).toEqual([])
    overrides = { problem: new AppError('swarm.noQuorum', 'No leader.').toData() }
    expect(await checksAfter(150)).toMatchObject([{ text: 'web was left stopped' }])
    expect(run).not.toHaveBeenCalled()
  })

  it('is left to an operation that stops it during an attempt', async () => {
    app.poll()
    isOperationRunning = true
    await checksAfter(10)
    expect([run.mock.calls, app.replicas.list().length]).toEqual([[], 1])
  })

  it.each([
    ['scaled', () => void (web.spec = scaledTo(web.spec, 5)), [{ state: 'ok' }]],
    ['stopped its stack', () => void (web.spec['Labels'] = { [STOPPED_LABEL]: '3' }), []],
    ['removed', () => swarm.services.clear(), []],
  ])('is not started if someone has changed it: %s', async (_, change, checks) => {
    change()
    expect(await checksAfter(10)).toMatchObject(checks)
    expect([run.mock.calls, app.replicas.list()]).toEqual([[], []])
  })
})

it('ignores reverted changes that cannot be deleted, and deletes them later', async () => {
  app.replicas.save('c1', { id: 'web', name: 'web', from: 3, to: 0 })
  app.pauses.save('c1', { helperId: 'helper', nodeId: 'id-node2', hostname: 'node2', containers: [] })
  database.exec('PRAGMA query_only = ON')
  app.replicas.remove('c1', 'web')
  app.pauses.remove('helper')
  expect([app.replicas.list(), app.pauses.list()]).toEqual([[], []])
  database.exec('PRAGMA query_only = OFF')
  await checksAfter(2)
  expect(start().checks('c1')).toEqual([])
})
