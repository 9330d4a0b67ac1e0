import { beforeEach, expect, it } from 'vitest'
import { MemorySwarm, volume } from '../../../../testing/engine/memorySwarm.ts'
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
    const result = await swarm.run(run(removal(force), swarm.context()))
    expect([result.startsWith('converged'), !swarm.node2.volumes.has('data')]).toEqual([
      expected[index],
      expected[index],
    ])
  }
  expect([swarm.node1.volumes.size, swarm.node3.volumes.size]).toEqual([1, 1])
})

it.each<[string, () => unknown, string | null]>([
  ['local data', () => {}, 'data'],
  ['an unreachable node', () => (swarm.node2.isReachable = false), 'data'],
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

it('does not report the creation of a volume that exists with other options', async () => {
  swarm.node1.addVolume('data', { type: 'nfs', device: ':/a' })
  const spec = { name: 'data', driver: 'local', options: { type: 'nfs', device: ':/b' }, labels: {} }
  await expect(createVolume(swarm.engine, spec, swarm.context().signal)).rejects.toMatchObject({
    code: 'object.name',
  })
})
