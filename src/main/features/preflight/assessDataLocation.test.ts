import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { fakeEngine, type FakeEngine } from '../../../testing/engine/fakeEngine.ts'
import { assessData, getStorageFingerprint, mayAffectData, type LastLocation } from './assessDataLocation.ts'
import type { SpecChange } from '../../core/actions/proposal.ts'
import { byId, nodeOf } from '../../../testing/services/swarmFixtures.ts'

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
      lastLocation: () => given.last ?? null,
      readVolumes: async () => new Map(seen),
    },
    new AbortController().signal,
  )
  return assessment
}
const verdict = async (given: Case): Promise<string> => {
  const [risk] = (await assess(given))?.risks ?? []
  return risk === undefined ? 'safe' : 'refused'
}

const onNode = (name: string) => specOf({ constraints: [`node.hostname==${name}`] })
const drained = { availability: 'drain' } as const
const onShare = { before: specOf({ mount: share('nas') }), tasks: [taskOn('node2', { mount: share('nas') })] }
const readOnly = local('db', { ReadOnly: true })
const starts = { before: specOf({ replicas: 0 }), after: specOf(), tasks: [] }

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

  it('is not assessed for a service without a writable volume', () => {
    const change = (mount: object): SpecChange => {
      const spec = specOf({ mount: { ...local('db'), ...mount } })
      return { id: 's1', name: 'db', before: spec, after: spec, restarts: true }
    }
    expect([{}, { ReadOnly: true }, { Type: 'bind' }].map(change).map(mayAffectData)).toEqual([
      true,
      false,
      false,
    ])
  })
})
