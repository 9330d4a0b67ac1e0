import { expect, onTestFinished, test } from 'vitest'
import type { Caller } from '#shared/contract/index.ts'
import { NO_CLUSTER, UNTIL_RESOLVED } from '#shared/state/alert.ts'
import { isCounted } from '#shared/state/problem.ts'
import { testApp } from '#testing/appFixture.ts'
import { sampleManager, sampleNode, sampleService, sampleState } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import { clusterHealth } from '#core/state/health/health.ts'
import { Alerts } from '../alerts/alerts.ts'
import { createAlertStore } from '../alerts/alertStore.ts'
import { createMuteAuditor } from '../alerts/auditMutes.ts'
import type { Failure } from '../alerts/index.ts'
import { createMuteStore } from '../alerts/muteStore.ts'
import { Problems } from './problems.ts'

const admin: Caller = { via: 'browser', user: 'admin' }
const nodes = [sampleManager('m1')]
const broken = sampleState({ nodes, services: [sampleService({ stack: 'shop', running: 0 })] })
const healthy = sampleState({ nodes })
const withWeb = (web: Parameters<typeof sampleService>[0]) =>
  sampleState({ nodes, services: [sampleService(web)] })
const crashing = withWeb({ health: 'crashLooping', running: 0 })
const updating = withWeb({ health: 'updating' })
const inAnHour = (): string => new Date(Date.now() + 3_600_000).toISOString()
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
    operations: () => [],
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
  const auditMutes = createMuteAuditor({
    store: app.transferSource().store,
    clusters: stub({ connection: () => connection }),
  })
  const problems = new Problems({
    alerts: { store, mutes, findSnapshot, auditMutes },
    clusters: stub({ snapshot: () => cluster.state, all: () => [connection] }),
    host: stub({}),
    operations: () => [],
    log: () => {},
  })
  return {
    app,
    id,
    mutes,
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
  const countAfter = (state: typeof healthy, minutes = 11) => {
    cluster.state = state
    for (let minute = 0; minute < minutes; minute += 1) problems.endResolvedMutes(admin)
    cluster.state = broken
    return counted().length
  }
  await problems.mute(id, ['web'], new Date(0).toISOString(), admin)
  expect(counted()).toEqual(['web'])
  await problems.mute(id, ['web'], UNTIL_RESOLVED, admin)
  expect(countAfter(healthy, 5)).toBe(0)
  const states = [broken, crashing, updating, { ...healthy, synced: false }, healthy]
  expect(states.map((state) => countAfter(state))).toEqual([0, 0, 0, 0, 1])
  await problems.mute(id, ['web'], inAnHour(), admin)
  expect(countAfter(healthy)).toBe(0)
})

test('a mute covers the other findings about a service’s tasks, but not its data', async () => {
  const { id, cluster, store, problems, counted, fireAlerts } = await setUp()
  const mutedUntil = inAnHour()
  await problems.mute(id, ['web'], mutedUntil, admin)
  fireAlerts()
  cluster.state = withWeb({ running: 0, withoutData: [{ task: 't', node: 'm1', empty: true }] })
  expect(counted()).toEqual(['web'])
  cluster.state = crashing
  fireAlerts()
  expect([counted(), store.listRecent(id)]).toMatchObject([[], [{ mutedUntil }, { mutedUntil }]])
  await problems.mute(id, ['web'], null, admin)
  expect(store.listRecent(id)).toMatchObject([{ mutedUntil: null }, { mutedUntil: null }])
  cluster.state = withWeb({ health: 'paused' })
  expect(counted()).toEqual(['web'])
})

test('a host accepts the mute of a service that looks healthy, but not of another computer’s connection', async () => {
  const { id, cluster, problems, mutes } = await setUp()
  cluster.state = updating
  await problems.mute(id, ['web serviceDown', 'cluster', 'heartbeat self'], inAnHour(), admin)
  expect(mutes.list()).toMatchObject([{ key: 'web serviceDown' }])
})

test('the mute of an alert is stored for its problem', async () => {
  const { app, mutes, fireAlerts } = await setUp()
  fireAlerts()
  const until = inAnHour()
  await app.handlers.alerts.mute({ ids: [1], until }, app.context)
  expect(mutes.list()).toMatchObject([{ key: 'web serviceDown', until }])
  await app.handlers.alerts.mute({ ids: [1], until: null }, app.context)
  expect(mutes.list()).toEqual([])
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
  await problems.mute(id, ['web', 'web serviceDown', 'operation db'], UNTIL_RESOLVED, scoped)
  await expect(problems.mute(id, ['lost'], UNTIL_RESOLVED, scoped)).rejects.toMatchObject({
    code: 'access.denied',
  })
  expect(counted()).toHaveLength(3)
})

test('a mute is recorded, and for a problem of Swarmdeck itself outside the cluster’s log', async () => {
  const { app, id, store, problems } = await setUp()
  const details = { ruleName: '', severity: 'degraded', because: null, remedy: null, link: null } as const
  store.create(NO_CLUSTER, 'heartbeat self', { ...details, text: 'The heartbeat fails' }, Date.now())
  await problems.mute(id, ['web', 'heartbeat self'], UNTIL_RESOLVED, admin)
  await problems.mute(id, ['web'], null, admin)
  expect(await app.handlers.actions.audit({ limit: 3 }, app.context)).toMatchObject([
    { connectionId: id, who: 'admin', text: 'unmuted', target: '“web is running 0 of 1 replica”' },
    { connectionId: null, text: 'muted', target: '“The heartbeat fails”' },
    { connectionId: id, text: 'muted', detail: 'Until resolved' },
  ])
})
