import { beforeEach, expect, it, vi } from 'vitest'
import { migrateVolume } from '#shared/actions/storage.ts'
import { MemorySwarm, volume } from '#testing/engine/memorySwarm.ts'
import { storageActions } from '../actions.ts'
import { createVolume } from './volumeApi.ts'

let swarm: MemorySwarm
beforeEach(() => {
  swarm = new MemorySwarm()
  for (const node of swarm.nodes) node.addVolume('data')
})

const { preview, run } = storageActions['volume.remove']
const mounts = [volume('data')]
const task = { 'com.docker.swarm.task.id': 'task' }
const volumes = [{ node: 'node2', name: 'data' }]
const removal = (force: boolean) => ({ kind: 'volume.remove', volumes, force }) as const

it.each<[string, () => unknown, boolean[]]>([
  ['nothing', () => {}, [true, true]],
  ['a stopped service', () => swarm.add('db', { mounts, replicas: 0 }), [false, true]],
  ['a finished task', () => swarm.node2.addContainer('old', mounts, 'exited', task), [false, true]],
  ['a running task', () => swarm.node2.addContainer('db', mounts, 'running', task), [false, false]],
  ['a paused task', () => swarm.node2.addContainer('db', mounts, 'paused', task), [false, false]],
  ['a stopped container', () => swarm.node2.addContainer('manual', mounts, 'exited'), [false, false]],
])('removes a volume that %s uses, without and with force', async (_, arrange, expected) => {
  arrange()
  for (const [index, force] of [false, true].entries()) {
    const { refusal } = await swarm.settle(preview(removal(force), swarm.context()))
    expect(refusal === undefined).toBe(expected[index])
    const result = await swarm.run(run(removal(force), swarm.context()))
    expect([result.startsWith('converged'), !swarm.node2.volumes.has('data')]).toEqual([
      expected[index],
      expected[index],
    ])
  }
  expect([swarm.node1.volumes.size, swarm.node3.volumes.size]).toEqual([1, 1])
})

const addFinishedTask = () => swarm.node2.addContainer('old', mounts, 'exited', task)
it.each<[string, () => unknown, object[] | undefined]>([
  ['only finished tasks', () => {}, [{ kind: 'override', field: 'force' }]],
  [
    'a service',
    () => swarm.add('db', { mounts, replicas: 0 }),
    [{ action: { kind: 'volume.unmount', service: 'db' } }],
  ],
  ['a container on another node', () => swarm.node3.addContainer('solo', mounts), undefined],
])('offers the fix that helps against %s', async (_, arrange, fixes) => {
  addFinishedTask()
  arrange()
  const action = { ...removal(false), volumes: [...volumes, { node: 'node3', name: 'data' }] }
  const { refusal } = await swarm.settle(preview(action, swarm.context()))
  expect({ code: refusal?.code, fixes: refusal?.fixes }).toMatchObject({ code: 'volume.inUse', fixes })
})

it.each<[string, () => unknown, string | null]>([
  ['local data', () => {}, 'data'],
  ['a host folder', () => swarm.node2.addVolume('data', { type: 'none', o: 'bind', device: '/srv' }), null],
  [
    'a share',
    () => swarm.node2.addVolume('data', { type: 'nfs', o: 'addr=nas.invalid', device: ':/' }),
    null,
  ],
])('for %s, the name to type is %j', async (_, arrange, typedName) => {
  arrange()
  expect(await swarm.settle(preview(removal(false), swarm.context()))).toMatchObject({
    typedName,
    destructive: true,
  })
})

it.each<[string, () => unknown, () => unknown]>([
  [
    'a container uses one copy',
    () => swarm.node3.addContainer('solo', mounts),
    () => swarm.node3.containers.clear(),
  ],
  [
    'one node is unreachable',
    () => (swarm.node3.isReachable = false),
    () => (swarm.node3.isReachable = true),
  ],
])('removes no copy while %s', async (_, arrange, resolve) => {
  arrange()
  const action = {
    ...removal(true),
    volumes: swarm.nodes.map((_, index) => ({ node: `node${index + 1}`, name: 'data' })),
  }
  expect((await swarm.settle(preview(action, swarm.context()))).refusal?.message).toContain('node3')
  expect(await swarm.run(run(action, swarm.context()))).toMatch(/^refused/)
  expect(swarm.nodes.map((node) => node.volumes.size)).toEqual([1, 1, 1])
  resolve()
  expect(await swarm.run(run(action, swarm.context()))).toMatch(/^converged/)
})

it('counts a volume on two nodes once, and says which volumes lose or keep their data', async () => {
  swarm.node2.addVolume('media', { type: 'nfs', o: 'addr=nas.invalid', device: ':/' })
  const others = [
    { node: 'node3', name: 'data' },
    { node: 'node2', name: 'media' },
  ]
  const action = { ...removal(false), volumes: [...volumes, ...others] }
  expect(await swarm.settle(preview(action, swarm.context()))).toMatchObject({
    typedName: '2 volumes',
    consequences: [
      { text: 'The data in data will be lost.', detail: 'On node2 and node3.' },
      { text: 'The files of media will be kept on the share.' },
    ],
  })
  expect(await swarm.run(run(action, swarm.context()))).toContain('Removed 2 of 2 volumes')
})

it('does not start a migration that could not remove the old volume', async () => {
  swarm.node3.addContainer('solo', mounts, 'exited')
  const migrate = (removeOld: boolean) => {
    const input = {
      kind: 'volume.migrate',
      volume: 'data',
      name: 'next',
      options: {},
      copy: false,
      removeOld,
    }
    return swarm.run(storageActions['volume.migrate'].run(migrateVolume.schema.parse(input), swarm.context()))
  }
  expect(await migrate(true)).toMatch(/^refused.*solo/)
  expect(await migrate(false)).toMatch(/^converged/)
  swarm.node3.containers.clear()
  expect(await migrate(true)).toMatch(/^converged/)
})

it('creates neither a volume nor its folder if one node has the name with other options', async () => {
  const options = { type: 'nfs', o: 'addr=nas.invalid', device: ':/new' }
  const checkNewMount = vi.fn(async () => ({ noCopy: false, warnings: [] }))
  const create = (...nodes: string[]) => {
    const context = swarm.context()
    const action = {
      kind: 'volume.create',
      name: 'new',
      driver: 'local',
      labels: {},
      createFolder: true,
    } as const
    return swarm.run(
      storageActions['volume.create'].run(
        { ...action, options, nodes },
        { ...context, tools: { ...context.tools, checkNewMount } },
      ),
    )
  }
  swarm.node3.addVolume('new')
  expect(await create('node1', 'node3')).toMatch(/^refused/)
  expect([swarm.node1.volumes.has('new'), checkNewMount.mock.calls]).toEqual([false, []])
  expect(await create('node1')).toMatch(/^converged/)
  expect(checkNewMount).toHaveBeenCalledWith(
    expect.objectContaining({ options, createFolder: true }),
    expect.anything(),
  )
})

it('does not report the creation of a volume that exists with other options', async () => {
  swarm.node1.addVolume('data', { type: 'nfs', device: ':/a' })
  const spec = { name: 'data', driver: 'local', options: { type: 'nfs', device: ':/b' }, labels: {} }
  await expect(createVolume(swarm.engine, spec, swarm.context().signal)).rejects.toMatchObject({
    code: 'object.name',
  })
})
