import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { HostPathInfo } from '#shared/storage/classifyMount.ts'
import { sampleService } from '#testing/state/samples.ts'
import { noDataFacts, type DataMove } from '#core/state/health/dataFacts.ts'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { assessData, getStorageFingerprint, mayAffectData } from './assessDataLocation.ts'
import type { LastLocation } from '../../storage/index.ts'
import type { SpecChange } from '#core/actions/proposal.ts'
import { byId, nodeOf } from '#testing/services/swarmFixtures.ts'

const local = (name: string, more: object = {}) => ({
  Type: 'volume',
  Source: name,
  Target: '/data',
  ...more,
})
const nfs = { type: 'nfs', o: 'addr=10.0.0.5', device: ':/db' }
const share = (name: string) =>
  local(name, { VolumeOptions: { DriverConfig: { Name: 'local', Options: nfs } } })

const specOf = ({ mount = local('db'), constraints = [] as string[], replicas = 1, more = {} } = {}) => ({
  Mode: { Replicated: { Replicas: replicas } },
  TaskTemplate: { ContainerSpec: { Mounts: [mount] }, Placement: { Constraints: constraints } },
  ...more,
})
const taskOn = (node: string, { mount = local('db'), state = 'running', day = 1 } = {}) => ({
  ServiceID: 's1',
  NodeID: `id-${node}`,
  Slot: 1,
  CreatedAt: `2026-01-0${day}T00:00:00Z`,
  DesiredState: state === 'running' ? 'running' : 'shutdown',
  Spec: { ContainerSpec: { Mounts: [mount] } },
  Status: { State: state, ContainerStatus: { ContainerID: state === 'rejected' ? '' : 'c1' } },
})

interface Case extends Partial<SpecChange> {
  readonly tasks?: readonly object[]
  /** Null if the node was removed. */
  readonly node2?: Partial<SwarmNode> | null
  readonly others?: readonly string[]
  readonly last?: LastLocation
  /** The options of the volume `db`, by node. */
  readonly volumes?: Readonly<Record<string, Record<string, string>>>
  /** What each node reports about a host path. The default is a folder on ext4, and null is no response. */
  readonly paths?: Readonly<Record<string, Partial<HostPathInfo> | null>>
  readonly moves?: readonly DataMove[]
  /** The node on which the service has left its data. */
  readonly left?: string
  readonly rejoined?: ReadonlyMap<string, string>
  readonly onRead?: () => void
}

let fake: FakeEngine
let tasks: readonly object[] = []
beforeAll(async () => {
  fake = await fakeEngine(() => ({ body: tasks }))
})
afterAll(() => fake.close())

/** By default, the service has no placement constraints and runs on node2 in a three-node swarm. */
async function assess(given: Case) {
  const { before = specOf(), after = before, others = ['node1', 'node3'], node2 = {}, volumes = {} } = given
  tasks = given.tasks ?? [taskOn('node2')]
  const nodes = [...others.map((name) => nodeOf(name)), ...(node2 === null ? [] : [nodeOf('node2', node2)])]
  const seen = nodes.map(({ id, hostname }) => {
    const options = volumes[hostname]
    return [id, options ? [{ name: 'db', stack: null, options, passwordMark: '' }] : []] as const
  })
  const [assessment] = await assessData(
    [{ id: 's1', name: 'db', restarts: false, ...given, before, after }],
    {
      engine: fake.engine,
      nodes: byId(nodes),
      managerId: 'id-node1',
      lastLocation: () => given.last ?? null,
      readVolumes: async () => new Map(seen),
      readHostPath: async (nodeId, realPath) => {
        given.onRead?.()
        const info = given.paths?.[nodeId.slice(3)]
        return info === null ? undefined : { kind: 'folder', fileSystem: 'ext4', realPath, ...info }
      },
      moves: given.moves ?? [],
      state: {
        services: byId(
          given.left
            ? [
                sampleService({
                  id: 's1',
                  withoutData: [{ task: 't', node: `id-${given.left}`, empty: true }],
                }),
              ]
            : [],
        ),
        dataFacts: { ...noDataFacts, rejoined: given.rejoined ?? new Map() },
      },
    },
    new AbortController().signal,
  )
  return assessment
}
const verdict = async (given: Case): Promise<string> => {
  const [risk] = (await assess(given))?.risks ?? []
  return risk === undefined ? 'safe' : risk.isUncertain ? 'warned' : 'refused'
}

const onNode = (name: string) => specOf({ constraints: [`node.hostname==${name}`] })
const drained = { availability: 'drain' } as const
const onShare = { before: specOf({ mount: share('nas') }), tasks: [taskOn('node2', { mount: share('nas') })] }
const readOnly = local('db', { ReadOnly: true })
const starts = { before: specOf({ replicas: 0 }), after: specOf(), tasks: [] }

it.each([
  ['node3', 'safe'],
  ['node2', 'safe'],
  ['node1', 'refused'],
])('for a service that left its data on node3, a pin to %s is %s', async (node, expected) => {
  expect(await verdict({ left: 'node3', after: onNode(node), volumes: { node2: {}, node3: {} } })).toBe(
    expected,
  )
})

it.each([true, false])(
  'a change that removes the pin beside a second copy needs a temporary pin if it restarts: %s',
  async (restarts) => {
    const change = { before: onNode('node2'), after: specOf(), volumes: { node2: {}, node3: {} } }
    expect(await assess({ ...change, restarts })).toMatchObject({
      risks: [{ isUncertain: true }],
      needsPin: restarts,
    })
  },
)

it('follows the data of a server that rejoined', async () => {
  const change = { before: specOf({ constraints: ['node.id==id-old'] }), after: onNode('node3') }
  for (const history of [[], [taskOn('old')]]) {
    expect(await verdict({ ...change, tasks: history })).toBe('refused')
    expect(await verdict({ ...change, tasks: history, rejoined: new Map([['id-old', 'id-node3']]) })).toBe(
      'safe',
    )
  }
})

describe('a change to a service with data', () => {
  it.each<[string, Case]>([
    ['another volume at the same path', { after: specOf({ mount: local('other') }) }],
    ['the same on a single node', { after: specOf({ mount: local('other') }), others: [] }],
    ['the old local volume in place of a share', { ...onShare, after: specOf() }],
    ['a constraint for another node', { before: onNode('node2'), after: onNode('node3') }],
    [
      'no constraint while its node is down',
      { before: onNode('node2'), after: specOf(), node2: { state: 'down' } },
    ],
    ['no constraint after its node was removed', { before: onNode('node2'), after: specOf(), node2: null }],
    [
      'the same if the removal deleted its tasks',
      { before: onNode('node2'), after: specOf(), node2: null, tasks: [] },
    ],
    [
      'no label constraint after its recorded node was removed',
      {
        before: specOf({ constraints: ['node.labels.db==1'] }),
        after: specOf(),
        node2: null,
        tasks: [],
        last: { nodes: ['id-node2'] },
      },
    ],
    ['a drain', { node2: drained }],
    [
      'an update to more replicas than its node can hold',
      {
        restarts: true,
        after: specOf({
          replicas: 2,
          more: { EndpointSpec: { Ports: [{ PublishMode: 'host', PublishedPort: 80, TargetPort: 80 }] } },
        }),
      },
    ],
    ['a restart on a paused node', { restarts: true, node2: { availability: 'pause' } }],
    ['a start if two nodes have the volume', { ...starts, volumes: { node1: {}, node2: {} } }],
    ['a start on a drained node', { ...starts, volumes: { node2: {} }, node2: drained }],
    [
      'a start-first update with a host port',
      {
        restarts: true,
        before: specOf({
          more: {
            UpdateConfig: { Order: 'start-first' },
            EndpointSpec: { Ports: [{ PublishMode: 'host', PublishedPort: 80, TargetPort: 80 }] },
          },
        }),
      },
    ],
  ])('needs confirmation: %s', async (_, given) => {
    expect(await verdict(given)).toBe('refused')
  })

  it.each<[string, Case]>([
    ['an update of a pinned service', { before: onNode('node2'), restarts: true }],
    ['a constraint for its own node', { after: onNode('node2') }],
    ['no constraint while it keeps running', { before: onNode('node2'), after: specOf() }],
    ['a drain that leaves it pending', { before: onNode('node2'), node2: drained }],
    ['an update on a single node', { restarts: true, others: [] }],
    ['a restart with a temporary pin', { restarts: true }],
    [
      'a drain with a tmpfs volume',
      { node2: drained, volumes: { node2: { type: 'tmpfs', device: 'tmpfs' } } },
    ],
    ...['shared', 'disposable'].map((mark): [string, Case] => [
      `a drain with a mount that is labeled as ${mark}`,
      {
        node2: drained,
        before: specOf({ more: { Labels: { [`swarmdeck.data.${mark}`]: '/cache, /data/' } } }),
      },
    ]),
    ['a drain with a share', { ...onShare, node2: drained }],
    ['a drain with an external share', { node2: drained, volumes: { node2: nfs } }],
    ['another name for the same share', { ...onShare, after: specOf({ mount: share('renamed') }) }],
    ['a global service', { before: specOf({ more: { Mode: { Global: {} } } }), node2: drained }],
    [
      'a read-only mount',
      { before: specOf({ mount: readOnly }), tasks: [taskOn('node2', { mount: readOnly })], node2: drained },
    ],
    [
      'a service that never ran',
      { after: specOf({ mount: local('other') }), tasks: [taskOn('node2', { state: 'rejected' })] },
    ],
    [
      'a rollback from a volume that was never mounted',
      {
        before: specOf({ mount: share('nas') }),
        after: onNode('node2'),
        tasks: [
          taskOn('node2', { state: 'shutdown' }),
          taskOn('node3', { mount: share('nas'), state: 'rejected', day: 2 }),
        ],
      },
    ],
  ])('is safe: %s', async (_, given) => {
    expect(await verdict(given)).toBe('safe')
  })

  it('rejects an update that may move a service without constraints, and suggests a constraint for the node that it last ran on', async () => {
    const history = [taskOn('node3', { day: 2 }), taskOn('node1', { state: 'shutdown' })]
    expect((await assess({ restarts: true, mayMove: true, tasks: history }))?.risks).toMatchObject([
      { volumes: ['db'], pin: { from: [], to: ['node.hostname==node3'] } },
    ])
  })

  it('pins a service if removing a constraint lets its waiting task start anywhere', async () => {
    const pending = { ...taskOn('node2', { day: 2 }), NodeID: '', Status: { State: 'pending' } }
    const history = [taskOn('node2', { state: 'shutdown' }), pending]
    const change = { before: onNode('typo'), tasks: history }
    expect(await assess({ ...change, after: specOf() })).toMatchObject({ needsPin: true, risks: [] })
    expect(await assess({ ...change, after: onNode('node2') })).toMatchObject({ needsPin: false, risks: [] })
  })

  it('locates a stopped service’s data from the saved location or its volume, and ignores old tasks', async () => {
    const old = { ...starts, tasks: [taskOn('node3', { state: 'shutdown' })] }
    const last = { nodes: ['id-node2'], stoppedWith: getStorageFingerprint(specOf()) }
    const recorded = await assess({ ...old, last, volumes: { node1: {}, node2: {} } })
    expect(recorded).toMatchObject({ location: { nodes: ['id-node2'] }, risks: [] })
    // A restore moved the stopped service to node1.
    const moved = {
      before: specOf({ replicas: 0, constraints: ['node.hostname==node1'] }),
      after: onNode('node1'),
    }
    const found = await assess({ ...old, ...moved, last, volumes: { node1: {}, node2: {} } })
    expect(found).toMatchObject({ location: { nodes: ['id-node1'] }, risks: [] })
  })

  it('is not assessed for a service without writable data', () => {
    const change = (mount: object): SpecChange => {
      const spec = specOf({ mount: { ...local('db'), ...mount } })
      return { id: 's1', name: 'db', before: spec, after: spec, restarts: true }
    }
    const mounts = [{}, folder, { ReadOnly: true }, { ...folder, Source: '/var/run/docker.sock' }]
    expect(mounts.map(change).map(mayAffectData)).toEqual([true, true, false, false])
  })
})

const folder = { Type: 'bind', Source: '/srv/up', Target: '/data' }
const bindOptions = { type: 'none', o: 'bind', device: '/srv/up' }
const bound = local('db', { VolumeOptions: { DriverConfig: { Name: 'local', Options: bindOptions } } })

describe.each([
  ['a bind mount', folder, {}],
  ['a volume that binds a folder', bound, { node2: bindOptions }],
  ['an external volume that binds a folder', local('db'), { node2: bindOptions }],
])('a service with %s', (_, mount, volumes) => {
  const service: Case = { before: specOf({ mount }), tasks: [taskOn('node2', { mount })], volumes }
  const pinnedTo = (name: string) => specOf({ mount, constraints: [`node.hostname==${name}`] })

  it.each<[string, Case]>([
    ['a drain', { node2: drained }],
    ['a constraint for another node', { after: pinnedTo('node3') }],
    ['a rebalance', { restarts: true, mayMove: true }],
  ])('judges %s by the file system', async (_name, change) => {
    const verdicts = []
    for (const node2 of [{}, { fileSystem: 'nfs4' }, { fileSystem: null }, null])
      verdicts.push(await verdict({ ...service, ...change, paths: { node2 } }))
    expect(verdicts).toEqual(['refused', 'safe', 'warned', 'warned'])
    expect((await assess({ ...service, ...change }))?.risks[0]?.text).toContain('/srv/up on node2')
  })

  it('is pinned for a restart, unless the folder is shared', async () => {
    const restart = (node2: Partial<HostPathInfo> | null) =>
      assess({ ...service, restarts: true, paths: { node2 } })
    expect(await restart({})).toMatchObject({ needsPin: true, risks: [] })
    expect(await restart(null)).toMatchObject({ needsPin: true, risks: [] })
    expect(await restart({ fileSystem: 'ceph' })).toMatchObject({ needsPin: false, risks: [] })
  })

  it('does not ask the node if the service cannot move', async () => {
    const onRead = () => expect.fail('the node was asked')
    expect(await verdict({ ...service, before: pinnedTo('node2'), restarts: true, onRead })).toBe('safe')
  })
})

describe('a change to a service with a host path', () => {
  const service: Case = { before: specOf({ mount: folder }), tasks: [taskOn('node2', { mount: folder })] }
  const other = specOf({ mount: { ...folder, Source: '/srv/new' } })
  const stopped = {
    before: specOf({ mount: folder, replicas: 0 }),
    after: specOf({ mount: folder }),
    tasks: [],
  }
  const missing = { kind: 'missing' } as const
  const unpinned = {
    before: specOf({ mount: folder, constraints: ['node.hostname==node2'] }),
    after: specOf({ mount: folder }),
  }
  const copyOn = (reference: string) => ({ volume: '/srv/up', reference })
  const moves = [{ at: '', services: ['db'], source: copyOn('node1'), target: copyOn('node2') }]
  const everywhere = {
    before: specOf({ mount: folder, replicas: 3 }),
    tasks: [1, 2, 3].map((Slot) => ({ ...taskOn(`node${Slot}`, { mount: folder }), Slot })),
  }

  it.each<[string, string, Case]>([
    ['another folder at the same path', 'refused', { after: other }],
    ['a volume at the same path', 'refused', { after: specOf() }],
    ['a volume that binds the same folder', 'safe', { after: specOf({ mount: bound }) }],
    ['the new name of a renamed folder', 'safe', { after: other, paths: { node2: missing } }],
    ['another file at the same path', 'safe', { after: other, paths: { node2: { kind: 'file' } } }],
    [
      'a correction of a mistyped path',
      'safe',
      { after: other, tasks: [taskOn('node2', { mount: folder, state: 'rejected' })] },
    ],
    ['a drain with a single file', 'warned', { node2: drained, paths: { node2: { kind: 'file' } } }],
    ['a drain with a socket', 'safe', { node2: drained, paths: { node2: { kind: 'special' } } }],
    ['a drain with a replica on every node', 'warned', { ...everywhere, node2: drained }],
    [
      'a drain with replicas on some nodes',
      'refused',
      { ...everywhere, others: ['node1', 'node3', 'node4'], node2: drained },
    ],
    ['a rebalance with a replica on every node', 'safe', { ...everywhere, restarts: true, mayMove: true }],
    [
      'a drain with a global service',
      'safe',
      { before: specOf({ mount: folder, more: { Mode: { Global: {} } } }), node2: drained },
    ],
    ['no constraint while it keeps running', 'safe', unpinned],
    ['no constraint after a move left a copy behind', 'refused', { ...unpinned, moves }],
    ['a start if every node has the folder', 'warned', stopped],
    ['a start if one node has the folder', 'safe', { ...stopped, paths: { node1: missing, node3: missing } }],
  ])('%s is %s', async (_, expected, given) => {
    expect(await verdict({ ...service, ...given })).toBe(expected)
  })
})

describe('data that may be left behind', () => {
  const using = (mount: ReturnType<typeof local>) => ({
    before: specOf({ mount }),
    tasks: [taskOn('node2', { mount })],
  })

  it.each([
    ['/var/log/app', 'warned'],
    ['/cache', 'warned'],
    ['/var/log/mysql', 'refused'],
  ])('a drain with a volume at %s is %s', async (Target, expected) => {
    expect(await verdict({ ...using(local('files', { Target })), node2: drained })).toBe(expected)
  })

  it.each([
    ['fuse.juicefs', {}, 'warned', 'warned'],
    ['virtiofs', {}, 'warned', 'warned'],
    ['fuseblk', {}, 'refused', 'pinned'],
    ['fuse.mergerfs', {}, 'refused', 'pinned'],
    ['ext4', { fileSystem: 'fuse.glusterfs' }, 'refused', 'pinned'],
    [null, { fileSystem: 'fuse.glusterfs' }, 'safe', 'safe'],
    [null, { fileSystem: 'fuse.glusterfs', kind: 'missing' }, 'warned', 'pinned'],
    [null, {}, 'warned', 'pinned'],
  ] as const)(
    'with %s on the node and %j on the manager, a drain is %s and an update is %s',
    async (fileSystem, node1, drain, update) => {
      const given = {
        ...using(local('/srv/up', { Type: 'bind' })),
        paths: { node1, node2: fileSystem && { fileSystem } },
      }
      expect(await verdict({ ...given, node2: drained })).toBe(drain)
      const restart = { ...given, restarts: true }
      expect((await assess(restart))?.needsPin ? 'pinned' : await verdict(restart)).toBe(update)
    },
  )
})
