import { beforeEach, expect, it } from 'vitest'
import type { MonitoredSite } from '#shared/model/apps/site.ts'
import type { AuditEntry } from '#shared/model/audit.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { mockClock } from '#testing/fastClock.ts'
import { serviceOf } from '#testing/services/swarmFixtures.ts'
import { sampleNode, sampleState } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { auditLog, type AuditLog } from '#core/store/auditLog.ts'
import { openMemoryDatabase } from '#core/store/database.ts'
import { createFailureEnder } from './endFailures.ts'
import { FAILURE_ALERT_DURATION_MS, findFailures } from './failedOperations.ts'
import { isFailure } from './workCheck.ts'

let audit: AuditLog
beforeEach(() => {
  const database = openMemoryDatabase()
  audit = auditLog(database, () => {})
  return () => database.close()
})

function record(
  what: string,
  outcome: AuditEntry['outcome'] = 'failed',
  version?: string,
  via: AuditEntry['via'] = 'browser',
): void {
  const caller = { connectionId: 'a', connectionName: 'prod', who: 'ana', via } as const
  const detail = 'shop_web: The service’s tasks keep failing: exited with code 3'
  const id = audit.add({ ...caller, what, target: 'shop', text: '', command: null, outcome, detail })
  audit.noteFailure(id, { title: 'Changing shop', version })
}

const withShop = (changes: Partial<Service> = {}): ClusterState =>
  sampleState({
    services: [serviceOf('shop', { id: 's1', stack: 'shop', image: 'v2', health: 'running', ...changes })],
  })
const check = (state = withShop()) => findFailures('a', { audit, state, commits: [], operations: [] })
const results = () => check().map((each) => (isFailure(each) ? 'failing' : each.state))

/** Polls for a minute, as a new process. */
async function watch(...states: ClusterState[]) {
  const poll = createFailureEnder({ audit, runsDeploy: async (_, { revisionId }) => revisionId === 'v2' })
  for (let count = 0; count < 12; count++) await poll('a', states[count % states.length] ?? null)
  return results()
}

it.each(['stack.build', 'terminal.open', 'port.forward', 'volume.test'])(
  'does not take a failed %s for a problem of its stack',
  (what) => {
    record(what)
    expect(check()).toEqual([])
  },
)

it('describes a failure in sentences, until it expires', () => {
  record('stack.deploy')
  record('service.edit', 'rolledBack')
  expect(check()).toMatchObject([
    {
      text: 'Deploying shop failed',
      because: 'shop_web failed. The service’s tasks keep failing: exited with code 3',
    },
    { text: 'Changing shop failed and was rolled back' },
  ])
  mockClock()(FAILURE_ALERT_DURATION_MS + 1)
  expect(check()).toEqual([])
})

it.each([
  ['stack.deploy', 'stack.restore', 'converged', ['ok']],
  ['stack.deploy', 'stack.deploy', 'stopped', ['failing']],
  ['stack.deploy', 'backup.create', 'converged', ['failing']],
  ['stack.deploy', 'stack.remove', 'converged', []],
  ['backup.create', 'backup.create', 'converged', ['ok']],
  ['backup.create', 'service.restart', 'converged', ['failing']],
  ['service.image', 'service.rollback', 'converged', ['ok']],
  ['node.drain', 'node.availability', 'converged', []],
  ['service.move', 'service.exec', 'converged', ['failing']],
  ['stack.deploy', 'rule.remove', 'done', ['failing']],
] as const)('a failed %s, followed by a %s that %s, is %j', (failed, later, outcome, expected) => {
  record(failed)
  record(later, outcome)
  expect(results()).toEqual(expected)
})

it.each([
  ['stack.deploy', 'failed', 'v2', 'ok'],
  ['stack.deploy', 'failed', undefined, 'failing'],
  ['stack.deploy', 'rolledBack', 'v2', 'failing'],
  ['app.deploy', 'failed', 'v2', 'ok'],
  ['app.deploy', 'failed', 'v3', 'failing'],
  ['service.scale', 'failed', undefined, 'ok'],
  ['service.image', 'rolledBack', undefined, 'failing'],
  ['volume.mount', 'failed', undefined, 'ok'],
  ['service.move', 'failed', undefined, 'failing'],
] as const)(
  '%s (%s, version %s) is %s for good once v2 is healthy',
  async (what, outcome, version, expected) => {
    record(what, outcome, version)
    expect(await watch(withShop())).toEqual([expected])
    expect(await watch(withShop({ health: 'crashLooping' }))).toEqual([expected])
  },
)

const withSite = (state: MonitoredSite['state'], checkedAt: string): ClusterState => ({
  ...withShop(),
  sites: [
    {
      url: '',
      serviceId: 's1',
      service: 'shop',
      stack: 'shop',
      proxyId: null,
      state,
      checkedAt,
      text: '',
      hint: '',
      record: null,
      certificate: null,
    },
  ],
})

it.each<[string, ClusterState[]]>([
  ['healthy only between crashes', [withShop(), withShop(), withShop({ health: 'degraded' })]],
  ['restarting', [withShop(), withShop({ restarts: 1 })]],
  ['stopped', [withShop({ health: 'stopped' })]],
  ['running without its data', [withShop({ withoutData: [{ task: 't', node: 'n', empty: true }] })]],
  ['not connected', [{ ...withShop(), link: { state: 'idle' } }]],
  ['down for visitors', [withSite('down', '2999')]],
  ['not checked for visitors since', [withSite('up', '2000')]],
  ['not created', [sampleState({ services: [] })]],
])('a deploy stays failed if its stack is %s', async (_, states) => {
  record('stack.deploy', 'failed', 'v2')
  expect(await watch(...states)).toEqual(['failing'])
})

it('a failure ends without a recovery if another tool removes the stack', async () => {
  record('stack.deploy', 'rolledBack')
  await watch(withShop())
  expect(await watch(sampleState({ services: [] }))).toEqual([])
  expect(await watch(withShop())).toEqual([])
})

it('ends a failed migration once its switched services are healthy', async () => {
  record('volume.migrate')
  expect(await watch(withShop())).toEqual(['failing'])
  audit.noteFailure(1, { services: ['shop'] })
  expect(await watch(withShop({ health: 'crashLooping' }))).toEqual(['failing'])
  expect(await watch(withShop())).toEqual(['ok'])
})

it('shows the cause of a later deploy that paused', () => {
  record('stack.deploy')
  record('stack.deploy', 'running')
  audit.settle(2, 'paused', 'Another cause')
  expect(check()).toMatchObject([{ because: 'Another cause' }])
})

it('ends a failed conversion once its project has returned to Compose', () => {
  record('stack.deploy')
  record('compose.restore', 'converged')
  expect(check()).toEqual([])
})

it('ignores a harmless failure, which does not hide an earlier one', () => {
  record('volume.remove')
  audit.noteFailure(1, { isHarmless: true })
  expect(check()).toEqual([])
  record('volume.migrate')
  record('volume.remove')
  audit.noteFailure(3, { isHarmless: true, title: 'Removing shop' })
  expect(check()).toMatchObject([{ text: 'Changing shop failed' }])
})

it('keeps a failure and its end, however many entries follow', () => {
  const addEntries = () => Array.from({ length: 310 }, () => record('service.exec', 'converged'))
  record('stack.deploy')
  addEntries()
  expect(results()).toEqual(['failing'])
  record('stack.deploy', 'converged')
  addEntries()
  expect(results()).toEqual(['ok'])
})

const withNode = (changes: Parameters<typeof sampleNode>[0] = {}): ClusterState =>
  sampleState({ nodes: [sampleNode({ id: 'n1', hostname: 'shop', ...changes })] })

it.each<[string, ClusterState[], string]>([
  ['healthy', [withNode()], 'ok'],
  ['removed', [withNode({ hostname: 'other' })], 'ok'],
  ['down at times', [withNode(), withNode(), withNode({ state: 'down' })], 'failing'],
  ['drained', [withNode({ availability: 'drain' })], 'failing'],
  ['still blocked', [{ ...withNode(), brokenRoutes: [stub({ from: 'n2', to: 'n1' })] }], 'failing'],
])('the failure of a node that is %s', async (_, states, expected) => {
  record('node.openPort')
  expect(await watch(...states)).toEqual([expected])
})

it.each([
  ['browser', []],
  ['rest', ['failing']],
] as const)('with healthy nodes, a drain that failed via %s is %j', async (via, expected) => {
  record('node.drain', 'failed', undefined, via)
  expect(await watch(withNode())).toEqual(expected)
})
