import { expect, test } from 'vitest'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { runToCompletion } from '#testing/runToCompletion.ts'
import { requirementsOf, byId, manager, nodeOf, serviceOf, taskOf } from '#testing/services/swarmFixtures.ts'
import { predictNodeFailure } from './predictNodeFailure.ts'
import { getSinglePointsOfFailure } from './singlePointsOfFailure.ts'
import { stub } from '#testing/stub.ts'

const threeManagers = [manager('node1'), manager('node2'), manager('node3')]
const workers = [nodeOf('node4'), nodeOf('node5')]
const createState = (
  services: Service[],
  tasks: Task[],
  nodes: SwarmNode[] = [...threeManagers, ...workers],
) => ({
  nodes: byId(nodes),
  services: byId(services),
  tasks: byId(tasks),
})
const replicas = (count: number) =>
  ({ mode: { kind: 'replicated', replicas: count }, running: count, desired: count }) as const
const volume = (Source: string) => ({ ContainerSpec: { Mounts: [{ Type: 'volume', Source, Target: '/d' }] } })
const pinned = { Placement: { Constraints: ['node.labels.disk==ssd'] } }
const hostPort: Service['ports'] = [{ published: 80, target: 80, protocol: 'tcp', mode: 'host' }]

const failureOf = (name: string, state: ReturnType<typeof createState>) => {
  const node = state.nodes.get(`id-${name}`)
  if (node === undefined) throw new Error(`There is no ${name}.`)
  return runToCompletion(predictNodeFailure(state, node))
}
const findingLines = (name: string, state: ReturnType<typeof createState>) =>
  failureOf(name, state).findings.map(({ tone, text }) => `${tone}: ${text}`)

test('a database that is constrained to the failed node stays down while other services move', () => {
  const ssd = [...threeManagers, nodeOf('node4', { labels: { disk: 'ssd' } }), nodeOf('node5')]
  const state = createState(
    [
      serviceOf('db', requirementsOf({ ...volume('pg'), ...pinned })),
      serviceOf('api', replicas(2)),
      serviceOf('web'),
    ],
    [taskOf('db.1', 'node4'), taskOf('api.1', 'node4'), taskOf('api.2', 'node5'), taskOf('web.1', 'node4')],
    ssd,
  )
  expect(failureOf('node4', state)).toMatchObject({
    quorumLost: false,
    down: ['db'],
    interrupted: ['web'],
    reduced: [],
    data: [{ service: 'db', source: 'pg', only: true }],
  })
  expect(findingLines('node4', state)).toEqual([
    'bad: db would stay down until node4 is back.',
    'bad: Data on node4 has no backup.',
    'warn: web would be down until Docker starts it on another node.',
    'ok: 1 task would start on other nodes, which have enough capacity.',
  ])
  expect(failureOf('node4', state).findings[0]).toMatchObject({
    detail:
      'The data in pg exists only on node4. Only node4 meets the placement constraints: node.labels.disk==ssd.',
    remedies: [
      'Store this data on a network share that other nodes can access, or have the application replicate it.',
      'Keep the service on node4, because it would start without its data on another node. If node4 is lost, restore a backup.',
    ],
  })
  expect(findingLines('node5', state)).toEqual([
    'ok: 1 task would start on other nodes, which have enough capacity.',
  ])
  expect(findingLines('node1', state)).toEqual(['ok: The other 2 managers would keep the swarm working.'])
})

test.each(['node.hostname==node4', 'node.id==id-node4', 'node.labels.disk==ssd'])(
  'suggests a second node for the constraint %s only if the service has no local data',
  async (constraint) => {
    const nodes = [...threeManagers, nodeOf('node4', { labels: { disk: 'ssd' } })]
    const placement = { Placement: { Constraints: [constraint] } }
    const services = [
      serviceOf('db', requirementsOf({ ...volume('pg'), ...placement })),
      serviceOf('web', requirementsOf(placement)),
    ]
    const state = createState(services, [taskOf('db.1', 'node4'), taskOf('web.1', 'node4')], nodes)
    const [db, web] = (await getSinglePointsOfFailure(state)).map(
      ({ causes }) => causes.find(({ kind }) => kind === 'constraint')?.remedy,
    )
    expect(db).toMatch(/^Keep the service on node4/)
    expect(web).toMatch(constraint.includes('labels') ? /label/ : /^Unpin/)
  },
)

test('suggests redeploying, not adding a node label, if only one node has an app’s image', () => {
  const label = 'swarmdeck.app.shop.aaaaaaaaaaaa'
  const nodes = [...threeManagers, nodeOf('node4', { labels: { [label]: '1' } }), nodeOf('node5')]
  const shop = serviceOf('shop', requirementsOf({ Placement: { Constraints: [`node.labels.${label}==1`] } }))
  expect(
    failureOf('node4', createState([shop], [taskOf('shop.1', 'node4')], nodes)).findings[0],
  ).toMatchObject({
    detail: expect.stringContaining('Only node4 has the service’s image.'),
    remedies: expect.arrayContaining([expect.stringContaining('deploy the app again')]),
  })
})

test('nothing is rescheduled without a quorum, even with free capacity', () => {
  const state = createState(
    [serviceOf('web'), serviceOf('api', replicas(2))],
    [taskOf('web.1', 'node1'), taskOf('api.1', 'node1'), taskOf('api.2', 'node4')],
    [manager('node1'), ...workers],
  )
  expect(failureOf('node1', state)).toMatchObject({
    quorumLost: true,
    down: ['web'],
    reduced: [{ name: 'api', running: 1, desired: 2 }],
  })
  expect(findingLines('node1', state).slice(0, 2)).toEqual([
    'bad: The swarm would lose its quorum.',
    'bad: 1 service would stay down until node1 is back.',
  ])
  expect(failureOf('node1', state).findings[0]?.remedies).toEqual([
    'Promote 2 workers to manager. With 3 managers, the swarm tolerates one failure.',
  ])
  expect(failureOf('node4', state).quorumLost).toBe(false)
})

test('reports the shortfall if the other nodes lack capacity', () => {
  const big = requirementsOf({ Resources: { Reservations: { MemoryBytes: 10 * 2 ** 30 } } })
  const tasks = [1, 2, 3, 4, 5].map((index) => taskOf(`big.${index}`, `node${index}`))
  const state = createState([serviceOf('big', { ...replicas(5), ...big })], tasks)
  expect(failureOf('node5', state).reduced).toEqual([{ name: 'big', running: 4, desired: 5 }])
  expect(failureOf('node5', state).findings[0]).toMatchObject({
    text: 'big would run 4 of 5 replicas.',
    detail: expect.stringContaining('node1 has 6 GiB of memory free, but big reserves 10 GiB'),
  })
})

test('reports interrupted jobs and unavailable host-mode ports', () => {
  const state = createState(
    [
      serviceOf('backup', { mode: { kind: 'replicated-job', total: 3, concurrent: 1 } }),
      serviceOf('edge', { mode: { kind: 'global' }, ports: hostPort, running: 5, desired: 5 }),
    ],
    [taskOf('backup.0', 'node4'), ...[1, 2, 3, 4, 5].map((index) => taskOf(`edge.${index}`, `node${index}`))],
  )
  expect(findingLines('node4', state)).toEqual([
    'warn: 1 job would be interrupted.',
    'idle: node4.lab would stop responding on 80/tcp.',
  ])
})

test('lists single points of failure with their fixes, lasting outages first', async () => {
  const nodes = [...threeManagers, nodeOf('node4', { labels: { disk: 'ssd' } }), nodeOf('node5')]
  const state = createState(
    [
      serviceOf('web'),
      serviceOf('both', replicas(2)),
      serviceOf('spread', replicas(2)),
      serviceOf('edge', { ports: hostPort }),
      serviceOf('files', requirementsOf(volume('files'))),
      serviceOf('db', requirementsOf({ ...volume('pg'), ...pinned })),
      serviceOf('once', { restart: 'none' }),
    ],
    [
      ...['web.1', 'both.1', 'both.2', 'spread.1', 'edge.1', 'db.1', 'once.1'].map((each) =>
        taskOf(each, 'node4'),
      ),
      ...['spread.2', 'files.1'].map((each) => taskOf(each, 'node5')),
    ],
    nodes,
  )
  const points = await getSinglePointsOfFailure(state)
  expect(
    points.map(({ service, outcome, causes }) => [service?.name, outcome, causes.map(({ kind }) => kind)]),
  ).toEqual([
    ['db', 'down', ['volume', 'constraint']],
    ['once', 'down', ['restart', 'oneReplica']],
    ['files', 'interrupted', ['volume']],
    ['both', 'interrupted', ['sameNode']],
    ['edge', 'interrupted', ['hostPort', 'oneReplica']],
    ['web', 'interrupted', ['oneReplica']],
  ])
  expect(points[2]?.effect).toBe('If node5 fails, the service will start on another node without its data.')
  expect(points.at(-1)?.causes[0]?.action).toEqual({
    label: 'Scale to 2…',
    action: { kind: 'service.scale', service: 'web', replicas: 2, from: 1 },
  })
})

test.each([
  ['one', [manager('node1')], 'node1 is the only manager'],
  ['two', [manager('node1'), manager('node2')], 'the swarm cannot tolerate losing any of its 2 managers'],
  ['three', threeManagers, undefined],
  [
    'three, one of them down',
    [manager('node1'), manager('node2'), manager('node3', { state: 'down' })],
    'only 2 of 3 managers are available, and the swarm cannot tolerate losing another',
  ],
  ['four', [...threeManagers, manager('node6')], undefined],
])('checks the fault tolerance of the managers: %s', async (_, managers, text) => {
  const [first] = await getSinglePointsOfFailure(createState([], [], [...managers, ...workers]))
  expect(first?.text).toBe(text)
})

test('a service on the only manager stays down until the node is back', async () => {
  const state = createState([serviceOf('web')], [taskOf('web.1', 'node1')], [manager('node1'), ...workers])
  const [, web] = await getSinglePointsOfFailure(state)
  expect(web).toMatchObject({ outcome: 'down', causes: [{ kind: 'oneReplica' }] })
  expect(web?.effect).toMatch(
    /^If node1 fails, the service will be down until the node is back, because Docker cannot reschedule tasks without a quorum/,
  )
})

test('reports a single-node swarm once instead of once per service', async () => {
  const state = createState([serviceOf('web')], [taskOf('web.1', 'node1')], [manager('node1')])
  expect((await getSinglePointsOfFailure(state)).map(({ text }) => text)).toEqual([
    'node1 is the only manager',
    'node1 is the only node that accepts tasks',
  ])
})

test('never suggests a second replica or an ingress port for a database', async () => {
  const services = [
    serviceOf('cache', { image: 'redis:7', database: stub({ kind: 'redis' }) }),
    serviceOf('db', { image: 'postgres:15', ports: hostPort }),
  ]
  const points = await getSinglePointsOfFailure(
    createState(services, [taskOf('cache.1', 'node4'), taskOf('db.1', 'node5')]),
  )
  expect(points).toHaveLength(2)
  expect(JSON.stringify(points)).not.toMatch(/2 replicas|service\.scale|ingress/)
})

test.each(['logsAndCaches', 'possiblyShared'])('%s do not tie a service to its node', async (field) => {
  const data = { written: ['/srv'], hostPaths: ['/srv'], localVolumes: [], [field]: ['/srv'] }
  const points = await getSinglePointsOfFailure(
    createState([serviceOf('web', { data })], [taskOf('web.1', 'node4')]),
  )
  expect(points).toMatchObject([{ causes: [{ kind: 'oneReplica' }] }])
})

const onShare = (server: string, changes: Partial<Service> = {}) => {
  const data = { written: ['a'], localVolumes: [], hostPaths: [], shareLocations: { a: `${server}:/srv` } }
  const nodes = [...threeManagers, nodeOf('node4'), nodeOf('node5', { address: '192.0.2.5' })]
  return createState([serviceOf('wiki', { data, ...changes })], [taskOf('wiki.1', 'node4')], nodes)
}

test('a service depends on the node that serves its share', () => {
  expect(findingLines('node5', onShare('192.0.2.5'))).toEqual([
    'bad: wiki would lose access to shared data until node5 is back.',
  ])
  expect(failureOf('node4', onShare('node4'))).toMatchObject({ down: ['wiki'], interrupted: [] })
  expect(failureOf('node5', onShare('192.0.2.50')).down).toEqual([])
})

test('offers to unpin a service whose data is shared, unless it is a database', () => {
  const offers = ['wiki:1', 'influxdb:2'].map((image) => {
    const state = onShare('nas', { image, constraints: ['node.hostname==node4'] })
    return failureOf('node4', state).findings[0]?.action?.action.kind
  })
  expect(offers).toEqual(['service.unpin', undefined])
})
