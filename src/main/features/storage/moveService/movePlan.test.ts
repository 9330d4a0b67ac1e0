// Each test moves the service `db` from node1 to node2.
import { beforeEach, describe, expect, it } from 'vitest'
import { folder, volume } from '#testing/engine/memorySwarm.ts'
import { MoveFixture } from '#testing/storage/moveFixture.ts'
import { copyLabel } from '../migration/copyVolumeData.ts'
import type { MoveRecord } from './moveJournalEntry.ts'
import { planMove } from './movePlan.ts'
import { previewMove } from './movePreview.ts'
import { scratchLabels } from '#core/containers/scratchContainers.ts'

let swarm: MoveFixture
beforeEach(() => void (swarm = new MoveFixture()))

const action = { kind: 'service.move', service: 'db', node: 'node2', stackFile: false } as const
const plan = () => planMove(action, swarm.context())
const data = [volume('data')]
const files = [folder('/srv/app')]
const global = { spec: { Mode: { Global: {} } } }
const nfs = { type: 'nfs', o: 'addr=nas.invalid', device: ':/data' }
const task = { 'com.docker.swarm.task.id': 'task' }
const addDb = (mounts = [...data, ...files], replicas = 1) => swarm.add('db', { mounts, replicas })

async function addOtherMove(changes: Partial<MoveRecord>): Promise<void> {
  swarm.journal.set('other', { ...(await plan()).record, id: 'other', ...changes })
}

describe('a move is refused', () => {
  it.each<[string, () => unknown, RegExp]>([
    ['the source is down', () => (swarm.node1.raw.Status.State = 'down'), /node1, which is down/],
    ['the target is drained', () => (swarm.node2.raw.Spec.Availability = 'drain'), /node2/],
    [
      'the service is being updated',
      () => Object.assign(swarm.services.get('id-db') ?? {}, { UpdateStatus: { State: 'updating' } }),
      /db is being updated/,
    ],
    [
      'the service is being rolled back',
      () => Object.assign(swarm.services.get('id-db') ?? {}, { UpdateStatus: { State: 'rollback_started' } }),
      /db is being updated/,
    ],
    [
      'the service runs without its data',
      () => Object.assign(swarm.state().services.get('id-db') ?? {}, { withoutData: [{ node: 'id-node3' }] }),
      /running without its data/,
    ],
    [
      'its replicas have data on two nodes',
      () => swarm.tasks.push(...swarm.tasks.map((each) => ({ ...each, Slot: 2, NodeID: 'id-node3' }))),
      /may have data on node1 and node3/,
    ],
    ['the source lacks the volume', () => swarm.node1.volumes.clear(), /node1 has no volume named data/],
    [
      'the source lacks the disk',
      () => swarm.node1.paths.set('/srv/app', { unmounted: { point: '/srv', type: 'ext4' } }),
      /not mounted on node1/,
    ],
    [
      'the target lacks the disk',
      () => swarm.node2.paths.set('/srv/app', { unmounted: { point: '/srv', type: 'ext4' } }),
      /not mounted on node2/,
    ],
    ['the source lacks the folder', () => swarm.node1.paths.clear(), /does not exist on node1/],
    [
      'the volume is a device',
      () => swarm.node1.addVolume('data', { type: 'ext4', device: '/dev/sdb' }),
      /uses a device/,
    ],
    [
      'the volume uses a plugin',
      () => Object.assign(swarm.node1.volumes.get('data') ?? {}, { Driver: 'plugin' }),
      /uses a device/,
    ],
    ['the target lacks the share', () => swarm.node1.addVolume('data', nfs), /not set up on node2/],
    [
      'the target has another share with that name',
      () => [
        swarm.node1.addVolume('data', nfs),
        swarm.node2.addVolume('data', { ...nfs, device: ':/other' }),
      ],
      /not set up on node2/,
    ],
    ['the target’s volume is a share', () => swarm.node2.addVolume('data', nfs), /different options/],
    [
      'a global service shares the volume',
      () => swarm.add('agent', { mounts: data, ...global }),
      /agent is a global/,
    ],
    [
      'a global service shares the folder',
      () => swarm.add('agent', { mounts: files, ...global }),
      /agent is a global/,
    ],
    [
      'a service on a third node uses the volume’s name',
      () => swarm.add('other', { mounts: data }, swarm.node3),
      /Another volume named data exists on node3/,
    ],
    [
      'a stopped user of the folder may have data elsewhere',
      () => [swarm.add('other', { mounts: files, replicas: 0 }), swarm.node3.paths.set('/srv/app', {})],
      /other may have data on node1 and node3/,
    ],
    [
      'a service on the target uses a subfolder',
      () => swarm.add('other', { mounts: [folder('/srv/app/media', true)] }, swarm.node2),
      /The service other uses \/srv\/app on node2/,
    ],
    [
      'a service on the target uses the folder behind a link',
      () => [
        swarm.node2.paths.set('/srv/app', { realPath: '/mnt/app' }),
        swarm.add('other', { mounts: [folder('/mnt/app')] }, swarm.node2),
      ],
      /The service other uses/,
    ],
    ['a container writes to the volume', () => swarm.node1.addContainer('job', data), /job also uses data/],
    [
      'a container writes to the folder',
      () => swarm.node1.addContainer('job', [folder('/srv/app', true), folder('/srv')]),
      /job also uses/,
    ],
    [
      'a migration copies the volume',
      () => swarm.node1.addContainer('copy', data, 'running', { [copyLabel]: 'data' }),
      /copy also uses data/,
    ],
    [
      'the volume is being restored',
      () => {
        const labels = { ...scratchLabels(), 'swarmdeck.restore-lock': 'data' }
        Object.assign(swarm.node1.addContainer('lock', [], 'running', labels), { Created: Date.now() / 1000 })
      },
      /is restoring data/,
    ],
    [
      'a task on the target uses the volume',
      () => swarm.node2.addContainer('old', data, 'running', task),
      /old uses data on node2/,
    ],
    [
      'a stopped container on the target uses the volume',
      () => swarm.node2.addContainer('old', data, 'exited'),
      /old uses data/,
    ],
    [
      'a container on the target uses the folder',
      () => swarm.node2.addContainer('old', files),
      /old uses \/srv\/app/,
    ],
    [
      'a container on the target uses the folder behind a link',
      () => [
        swarm.node2.paths.set('/srv/app', { realPath: '/mnt/app' }),
        swarm.node2.addContainer('old', [folder('/mnt/app')]),
      ],
      /old uses \/mnt\/app/,
    ],
    [
      'another installation’s move has a helper on the target',
      () => swarm.node2.addContainer('swarmdeck-move-other-data', data, 'exited', { [copyLabel]: 'data' }),
      /swarmdeck-move-other-data uses data/,
    ],
    ['the service is already being moved', () => addOtherMove({}), /db is already being moved/],
    [
      'the cleanup of a reverted move is pending',
      () => addOtherMove({ phase: 'settled', hasAbandonedCopy: true }),
      /still has a copy of data/,
    ],
    ...['/srv', '/srv/app/media'].map((path): [string, () => unknown, RegExp] => [
      `another move replaces ${path}`,
      () => addOtherMove({ services: [], volumes: [], paths: [{ path, use: 'write', isLeft: true }] }),
      /still has a copy of \/srv/,
    ]),
    [
      'the preflight refuses to stop the service',
      () => (swarm.overrides.preflight = async ({ services }) => expect.fail(`Stops ${services?.[0]?.name}`)),
      /Stops db/,
    ],
  ])('if %s', async (_, arrange, message) => {
    addDb()
    await arrange()
    expect(await swarm.move()).toMatch(new RegExp(`^refused: .*${message.source}`))
    expect(swarm.events).toEqual([])
  })

  it.each<[string, () => unknown, RegExp]>([
    ['is global', () => swarm.add('db', { mounts: data, ...global }), /db is a global/],
    ['has no data', () => addDb([]), /no local volume/],
    ['is already on the target', () => swarm.add('db', { mounts: data }, swarm.node2), /already on node2/],
    [
      'writes to a path with a template',
      () => addDb([...data, folder('/srv/{{.Task.Slot}}')]),
      /cannot be moved/,
    ],
    ['is stopped, and no node has its volume', () => addDb(data, 0), /data was not found/],
    [
      'is stopped, and two nodes have its volume',
      () => [addDb(data, 0), swarm.node1.addVolume('data'), swarm.node3.addVolume('data')],
      /may have data on node1 and node3/,
    ],
    [
      'is stopped, and an unreachable node may have its volume',
      () => [addDb(data, 0), swarm.node1.addVolume('data'), (swarm.node3.isReachable = false)],
      /may have data on node1 and node3/,
    ],
    [
      'is stopped, and an unreachable node may have its folder',
      () => [addDb(files, 0), (swarm.node3.isReachable = false)],
      /may have data on node1 and node3/,
    ],
    [
      'mounts a share deep inside its folder',
      () => {
        for (const node of swarm.nodes) node.paths.set('/srv/app/a/nas', { fileSystem: 'nfs4' })
        addDb([...files, folder('/srv/app/a/nas')])
      },
      /mounted deep inside/,
    ],
  ])('for a service that %s', async (_, arrange, message) => {
    arrange()
    await expect(plan()).rejects.toThrow(message)
  })

  it('in the preview too', async () => {
    addDb()
    swarm.node1.addContainer('job', data)
    await expect(swarm.settle(previewMove(action, swarm.context()))).rejects.toThrow('job also uses data')
  })
})

it.each<[string, () => unknown]>([
  ['a stopped container on the source', () => swarm.node1.addContainer('old', data, 'exited')],
  [
    'a reader of the folder on the source',
    () => swarm.node1.addContainer('reader', [folder('/srv/app', true)]),
  ],
  ['a finished task on the target', () => swarm.node2.addContainer('old', data, 'exited', task)],
  ['a user of the folder on a third node', () => swarm.add('other', { mounts: files }, swarm.node3)],
  [
    'a move of other data',
    () => addOtherMove({ services: [], volumes: [], paths: [{ path: '/mnt', use: 'write', isLeft: true }] }),
  ],
  ['a move that has finished', () => addOtherMove({ phase: 'settled' })],
])('a move is not affected by %s', async (_, arrange) => {
  addDb()
  await arrange()
  expect((await plan()).record.services).toMatchObject([{ name: 'db' }])
})

it.each([
  ['shares its volume', data, data, true],
  ['reads a subfolder', files, [folder('/srv/app/media', true)], true],
  ['writes to a parent folder', files, [folder('/srv')], true],
  ['writes to a folder that it reads', [folder('/srv/app', true)], files, true],
  ['reads the same folder', [folder('/srv/app', true)], [folder('/srv/app', true)], false],
])('a service that %s moves along: %j', async (_, mounts, others, movesAlong) => {
  addDb(mounts)
  swarm.add('other', { mounts: [...others, volume('more', { Target: '/more' })] })
  const { services, volumes } = (await plan()).record
  expect([services.length === 2, volumes.some(({ source }) => source === 'more')]).toEqual([
    movesAlong,
    movesAlong,
  ])
})

it('finds a stopped service’s data only on the nodes that its constraints allow', async () => {
  swarm.add('db', { mounts: data, replicas: 0, constraints: ['node.role==worker', 'node.hostname==node3'] })
  for (const node of [swarm.node1, swarm.node3]) node.addVolume('data')
  expect((await plan()).record).toMatchObject({
    nodes: { source: { id: 'id-node3' } },
    services: [{ constraints: { target: ['node.role==worker', 'node.hostname==node2'] } }],
  })
})

it('copies a path that is mounted both read-only and writable as written data', async () => {
  addDb([{ ...folder('/srv/app', true), Target: '/view' }, ...files])
  expect((await plan()).record.paths).toEqual([{ path: '/srv/app', use: 'write', isLeft: true }])
})

it('warns that a host port moves with its service', async () => {
  const Ports = [
    { PublishedPort: 80, TargetPort: 80, PublishMode: 'host' },
    { PublishedPort: 81, TargetPort: 81 },
  ]
  swarm.add('db', { mounts: data, spec: { EndpointSpec: { Ports } } })
  const { consequences } = await swarm.settle(previewMove(action, swarm.context()))
  expect(JSON.stringify(consequences)).toContain('db will stop responding on port 80/tcp of node1.')
})
