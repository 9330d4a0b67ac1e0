import { expect, onTestFinished, test } from 'vitest'
import type { Caller } from '../../../shared/contract/index.ts'
import { NO_CLUSTER, UNTIL_RESOLVED } from '../../../shared/state/alert.ts'
import { isCounted } from '../../../shared/state/problem.ts'
import { testApp } from '../../../testing/appFixture.ts'
import { sampleManager, sampleNode, sampleService, sampleState } from '../../../testing/state/samples.ts'
import { stub } from '../../../testing/stub.ts'
import { clusterHealth } from '../../core/state/health/health.ts'
import { Alerts } from '../alerts/alerts.ts'
import { createAlertStore } from '../alerts/alertStore.ts'
import type { Failure } from '../alerts/index.ts'
import { createMuteStore } from '../alerts/muteStore.ts'
import { Problems } from './problems.ts'

const admin: Caller = { via: 'browser', user: 'admin' }
const nodes = [sampleManager('m1')]
const broken = sampleState({ nodes, services: [sampleService({ stack: 'shop', running: 0 })] })
const healthy = sampleState({ nodes })
const failure: Failure = { about: 'operation db', what: 'operation', target: 'db', text: '', because: null }

async function setUp() {
  const app = await testApp()
  onTestFinished(async () => void (await app.close()))
  const { database, secrets } = app.transferSource().store
  const endpoint = { kind: 'local', socket: `${app.home}/absent.sock` } as const
  const connection = await app.handlers.connections.add(
    { name: 'prod', readOnly: false, endpoint },
    app.context,
  )
  const { id } = connection
  const cluster = {
    id,
    name: 'prod',
    demo: false,
    isOffline: false,
    connection: { state: 'ok' } as const,
    metrics: null,
    state: broken,
    failures: (): Failure[] => [],
  }
  const findSnapshot = () => ({ ...cluster, health: clusterHealth(cluster.state) })
  const [store, mutes] = [createAlertStore(database), createMuteStore(database)]
  const alerts = new Alerts({
    alertStore: store,
    readMutes: mutes.read,
    secrets,
    clusters: () => [findSnapshot()],
    log: () => {},
  })
  const problems = new Problems({
    alerts: { store, mutes, findSnapshot },
    clusters: stub({ snapshot: () => cluster.state, all: () => [connection] }),
    host: stub({}),
    operations: () => [],
    log: () => {},
  })
  return {
    id,
    cluster,
    store,
    problems,
    counted: (caller = admin) =>
      problems
        .list(id, caller)
        .filter(isCounted)
        .map((row) => row.id),
    fireAlerts: () => [0, 60_000].forEach((ms) => alerts.evaluate(Date.now() + ms)),
  }
}

test('an alert inherits the mute of its problem, and is unmuted with it', async () => {
  const { id, store, problems, counted, fireAlerts } = await setUp()
  await problems.mute(id, ['web'], UNTIL_RESOLVED, admin)
  expect(counted()).toEqual([])
  fireAlerts()
  expect(store.listRecent(id)).toMatchObject([{ mutedUntil: UNTIL_RESOLVED }])
  await problems.mute(id, ['web'], null, admin)
  expect([counted(), store.listRecent(id)]).toMatchObject([['web'], [{ mutedUntil: null }]])
})

test('a mute ends at its time or after a recovery, but not while the state is unknown', async () => {
  const { id, cluster, problems, counted } = await setUp()
  const countAfter = (state: typeof healthy) => {
    cluster.state = state
    problems.endResolvedMutes(admin)
    problems.endResolvedMutes(admin)
    cluster.state = broken
    return counted().length
  }
  await problems.mute(id, ['web'], new Date(0).toISOString(), admin)
  expect(counted()).toEqual(['web'])
  await problems.mute(id, ['web'], UNTIL_RESOLVED, admin)
  expect([broken, { ...healthy, synced: false }, healthy].map(countAfter)).toEqual([0, 0, 1])
})

test('counts a failure whose alert rule is off, but not the open alert of a recovered service', async () => {
  const { id, cluster, store, counted, fireAlerts } = await setUp()
  cluster.failures = () => [failure]
  fireAlerts()
  cluster.state = healthy
  expect([...store.listFiring(id).keys()]).toEqual(['service web serviceDown'])
  expect(counted()).toEqual(['operation db'])
})

test('the demo and a token for one cluster do not see alerts about Swarmdeck', async () => {
  const { id, cluster, store, counted } = await setUp()
  const details = {
    ruleName: '',
    severity: 'degraded',
    text: '',
    because: null,
    remedy: null,
    link: null,
  } as const
  store.create(NO_CLUSTER, 'heartbeat self', details, Date.now())
  expect(counted()).toEqual(['web', 'heartbeat self'])
  expect(
    counted({ ...admin, via: 'desktop', access: stub({ id: 't', clusters: new Set([id]), stacks: null }) }),
  ).toEqual(['web'])
  cluster.demo = true
  expect(counted()).toEqual(['web'])
})

test('a stack-scoped token sees no other failures, and cannot mute a node', async () => {
  const { id, cluster, problems, counted } = await setUp()
  cluster.state = sampleState({
    nodes: [...nodes, sampleNode({ id: 'lost', state: 'down' })],
    services: [...broken.services.values()],
  })
  cluster.failures = () => [failure]
  const stacks = { names: new Set(['blog']), has: () => false, check: async () => {} }
  const scoped: Caller = { ...admin, access: stub({ id: 't', clusters: null, stacks }) }
  expect(counted(scoped)).toEqual(['lost'])
  await problems.mute(id, ['web', 'operation db'], UNTIL_RESOLVED, scoped)
  await expect(problems.mute(id, ['lost'], UNTIL_RESOLVED, scoped)).rejects.toMatchObject({
    code: 'access.denied',
  })
  expect(counted()).toHaveLength(3)
})
