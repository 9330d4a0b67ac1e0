import { describe, expect, it } from 'vitest'
import { sampleNode, sampleService, sampleTask } from '#testing/shared/samples.ts'
import { explainPlacement } from './explainPlacement.ts'

const GIB = 2 ** 30
const node = (hostname: string, overrides: Parameters<typeof sampleNode>[0] = {}) =>
  sampleNode({ id: hostname, hostname, labels: { disk: 'ssd' }, ...overrides })
const search = sampleService({
  name: 'search',
  mode: { kind: 'replicated', replicas: 3 },
  running: 2,
  desired: 3,
  constraints: ['node.labels.disk==ssd', 'node.role==worker'],
  needs: { ...sampleService().needs, maxPerNode: 1, memoryBytes: 2 * GIB, platforms: ['linux/amd64'] },
})
const nodes = [
  node('node1', { role: 'manager', labels: {} }),
  node('node4', { labels: { disk: 'hdd' } }),
  node('node5'),
  node('node6'),
  node('node7', { availability: 'drain' }),
  node('node8', { labels: {} }),
]
const tasks = ['node5', 'node6'].map((nodeId) => sampleTask({ id: nodeId, nodeId }))
const table = explainPlacement(search, nodes, tasks, new Map([[search.id, search]]))

describe('placementTable', () => {
  it('lists the applicable rules, omitting a platform that every node has', () => {
    expect(table.rules).toEqual([
      'Ready',
      'Active',
      'disk = ssd',
      'role = worker',
      'Max 1 per node',
      '2 GiB free',
    ])
  })

  it('lists the closest match first and shows each node’s actual values', () => {
    const rows = table.rows.map(({ node: { hostname }, cells, verdict }) => [
      hostname,
      cells.filter((cell) => cell !== null).join(', '),
      verdict,
    ])
    expect(rows).toEqual([
      ['node7', 'drained', 'Needs one change'],
      ['node8', 'not set', 'Needs one change'],
      ['node4', 'hdd', 'Constraint not met'],
      ['node5', 'has 1', 'At max replicas'],
      ['node6', 'has 1', 'At max replicas'],
      ['node1', 'not set, manager', '2 rules not met'],
    ])
  })

  it('suggests fixes with a button each, safest first', () => {
    expect(table.remedies.map(({ title }) => title)).toEqual([
      'Make node7 active again',
      'Label node8 with disk=ssd',
      'Allow 2 replicas per node',
      'Run 2 replicas',
    ])
    expect(table.remedies.map(({ button }) => button.does)).toEqual([
      { kind: 'node.availability', node: 'node7', availability: 'active', from: 'drain' },
      { kind: 'node.labels', node: 'node8', labels: { disk: 'ssd' }, from: {} },
      { kind: 'service.edit', service: 'search', changes: [{ field: 'maxPerNode', from: 1, to: 2 }] },
      { kind: 'service.scale', service: 'search', replicas: 2, from: 3 },
    ])
  })

  it('accounts for other tasks and names the service that uses a port', () => {
    const port = { published: 80, target: 80, protocol: 'tcp', mode: 'host' } as const
    const proxy = sampleService({ id: 'p', name: 'proxy', ports: [port] })
    const web = sampleService({ id: 'w', name: 'web', running: 0, ports: [port] })
    const services = new Map([proxy, web].map((each) => [each.id, each]))
    const held = [sampleTask({ serviceId: 'p', nodeId: 'node5' })]
    const { rows, remedies } = explainPlacement(web, [node('node5')], held, services)
    expect(rows[0]).toMatchObject({ cells: [null, null, 'in use'], verdict: 'Port in use' })
    expect(remedies).toMatchObject([
      {
        title: 'Free up port 80/tcp on node5',
        detail: 'This port is already published on the node by proxy.',
        button: { does: { open: 'service', name: 'proxy' } },
      },
    ])
  })

  it('suggests removing a constraint if the only matching node is down', () => {
    const db = sampleService({ name: 'db', running: 0, constraints: ['node.hostname==node3'] })
    const all = [node('node1'), node('node2'), node('node3', { state: 'down' })]
    expect(explainPlacement(db, all, [], new Map()).remedies).toMatchObject([
      { title: 'Start node3 again', button: { does: { open: 'node', name: 'node3' } } },
      {
        title: 'Remove the constraint',
        button: { does: { changes: [{ from: ['node.hostname==node3'], to: [] }] } },
      },
    ])
  })
})

it('names the services that reserve the missing resource', () => {
  const holder = (name: string, gibs: number) =>
    sampleService({ id: name, name, needs: { ...sampleService().needs, memoryBytes: gibs * GIB } })
  const [wide, db, cache] = [holder('wide', 3), holder('db', 2), holder('cache', 1)]
  const running = [db, cache].map(({ id }) => sampleTask({ id, serviceId: id, nodeId: 'node1' }))
  const { remedies } = explainPlacement(
    wide,
    [node('node1', { memoryBytes: 4 * GIB })],
    running,
    new Map([wide, db, cache].map((each) => [each.id, each])),
  )
  const less = remedies.find(({ title }) => title === 'Lower the reservation')
  expect(less?.detail).toContain('On this node, db reserves 2 GiB and cache 1 GiB.')
  expect(less?.button).toMatchObject({
    label: 'Reserve 1 GiB…',
    does: { changes: [{ field: 'reservations.memoryBytes', from: 3 * GIB, to: GIB }] },
  })
})

describe('a service with a local volume on a lost node', () => {
  const data = { written: ['db'], localVolumes: ['db'], hostPaths: [] }
  const db = sampleService({ name: 'db', running: 0, constraints: ['node.hostname==node2'], data })
  const remediesOf = (service: typeof db, ...others: ReturnType<typeof node>[]) =>
    explainPlacement(service, [node('node1'), ...others], [], new Map()).remedies

  it.each([
    ['down', [node('node2', { state: 'down' })]],
    ['removed', []],
  ])('is offered a restore first if the node is %s', (_, others) => {
    const remedies = remediesOf(db, ...others)
    const scope = { kind: 'node', node: others[0]?.id ?? 'node2' }
    expect(remedies[0]?.button.does).toEqual({ kind: 'cluster.rebuild', scope })
    expect(remedies[1]?.button.does).toEqual({ open: 'restore', name: 'db' })
    expect(remedies.at(-1)).toMatchObject({
      button: { does: { kind: 'service.edit' } },
      detail: expect.stringContaining('without the data in db'),
    })
  })

  it('is not offered a restore if the node is only drained, or if it has no volume', () => {
    const stateless = { ...db, data: sampleService().data }
    const remedies = [
      ...remediesOf(db, node('node2', { availability: 'drain' })),
      ...remediesOf(stateless, node('node2', { state: 'down' })),
    ]
    expect(remedies.map(({ button }) => button.does)).not.toContainEqual({ open: 'restore', name: 'db' })
  })
})

it('advises a deploy instead of a label after an interrupted copy of container files', () => {
  const held = sampleService({ stack: 'shop', constraints: ['node.labels.swarmdeck.copying-files==true'] })
  const { remedies } = explainPlacement(held, nodes, [], new Map())
  expect(remedies.map(({ title }) => title)).toEqual(['If no deploy is running, deploy shop again'])
})
