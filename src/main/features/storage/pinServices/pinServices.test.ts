import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { DockerApiError } from '../../../../demo/dockerApiError.ts'
import type { Caller } from '#shared/contract/index.ts'
import type { WithoutData } from '#shared/model/swarm/service.ts'
import { previousTaskConstraint } from '#shared/swarm/temporaryPin.ts'
import { constraintsOf } from '#shared/services/dockerSpec.ts'
import { folder, MemorySwarm, volume } from '#testing/engine/memorySwarm.ts'
import { stub } from '#testing/stub.ts'
import { confirmLocalData } from './confirmLocalData.ts'
import { previewPins } from './pinPreview.ts'
import { pinServices } from './pinServices.ts'

let swarm: MemorySwarm
let left: Map<string, WithoutData[]>
beforeEach(() => {
  swarm = new MemorySwarm()
  left = new Map()
})
afterEach(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
})

const mounts = [volume('data')]
const context = (more: Parameters<MemorySwarm['context']>[0] = {}) =>
  swarm.context({
    preflight: async () => ({ willPin: () => false, pinNow: async () => {} }),
    clusterState: async () => {
      const state = swarm.state()
      const services = new Map(state.services)
      for (const [id, each] of services) services.set(id, { ...each, withoutData: left.get(each.name) ?? [] })
      return { ...state, services }
    },
    ...more,
  })
const toAction = (node: string, names = ['db'], inPlace = false) => ({
  kind: 'service.pin' as const,
  pins: names.map((service) => ({ service, node: `id-${node}` })),
  inPlace,
})
const pin = (...input: Parameters<typeof toAction>) => swarm.run(pinServices(toAction(...input), context()))
const constraints = (name = 'db') => constraintsOf(swarm.spec(name))

/** Adds a service that runs on node1 and has left its data on node2. */
function addStray(name = 'db', options: Parameters<MemorySwarm['add']>[1] = {}, hostname = 'node2') {
  const service = swarm.add(name, { mounts, ...options })
  left.set(name, [{ task: '', node: 'id-node2', runsOn: 'id-node1', hostname, empty: true }])
  swarm.node2.addVolume('data')
  return service
}

it('returns a service with the others that left the same data, and replaces earlier pins', async () => {
  const temporary = [previousTaskConstraint(), 'node.id!=id-node2']
  addStray('db', { constraints: ['node.labels.a!=b', 'node.hostname == node1', ...temporary] })
  swarm.pins.set('id-db', { id: 'id-db', name: 'db', nodes: ['id-node1'], constraints: temporary })
  addStray('worker')
  addStray('other', { mounts: [volume('data2')] })
  expect((await previewPins(toAction('node2'), context())).services).toEqual(
    ['db', 'worker'].map((name) => ({
      name,
      result: 'Will use the data on node2. The copy on node1 stays where it is.',
    })),
  )
  expect(await pin('node2')).toBe('converged: Pinned 2 services; db and worker restarted')
  expect(constraints()).toEqual(['node.labels.a!=b', 'node.hostname==node2'])
  expect(['db', 'worker', 'other'].map((name) => swarm.locate(name))).toEqual(['node2', 'node2', 'node1'])
  expect(swarm.pins.size).toBe(0)
})

it('does not add services outside the stacks of a token', async () => {
  addStray()
  addStray('worker')
  const caller = stub<Caller>({ access: { stacks: { names: new Set(['shop']) } } })
  await swarm.run(pinServices(toAction('node2'), context({ caller })))
  expect(constraints('worker')).toEqual([])
})

it('lets a stopped service stay', async () => {
  addStray('db', { replicas: 0 })
  expect(await pin('node1')).toBe('converged: Pinned 1 service')
})

it('pins by ID if the server with the data had the same name', async () => {
  addStray('db', {}, 'node1')
  await pin('node1')
  expect(constraints()).toEqual(['node.id==id-node1'])
})

it.each<[string, () => unknown]>([
  ['node2 is down', () => (swarm.node2.raw.Status.State = 'down')],
  ['drain', () => (swarm.node2.raw.Spec.Availability = 'drain')],
  ['not in the swarm', () => swarm.nodes.splice(1, 1)],
  ['does not meet node.role', () => addStray('worker', { constraints: ['node.role==manager'] })],
  ['no longer has data', () => swarm.node2.volumes.clear()],
  ['no longer has /srv/a', () => addStray('worker', { mounts: [...mounts, folder('/srv/a')] })],
  ['does not run on node2', () => left.clear()],
  ['single node', () => swarm.update('db', (spec) => ({ ...spec, Mode: { Global: {} } }))],
])('refuses a return: %s', async (reason, prepare) => {
  addStray()
  prepare()
  expect(await pin('node2')).toMatch(new RegExp(`^refused: .*${reason}`))
  expect(swarm.events).toEqual([])
})

it.each<[string, () => unknown]>([
  ['cannot check whether node2 still has data', () => (swarm.node2.isReachable = false)],
  ['node2 no longer has logs', () => addStray('worker', { mounts: [...mounts, volume('logs')] })],
])('warns before and after a return: %s', async (warning, prepare) => {
  addStray()
  prepare()
  const { consequences } = await previewPins(toAction('node2'), context())
  expect(consequences).toContainEqual(expect.objectContaining({ text: expect.stringContaining(warning) }))
  expect((await pinServices(toAction('node2'), context())).warnings?.join()).toContain(warning)
})

it.each(['node1', 'node2'])(
  'does not choose %s for a service that moved after the suggestion',
  async (node) => {
    addStray()
    expect(await pin(node, ['db'], true)).toBe('refused: db has left its data on node2.')
  },
)

it.each(['paused', 'rollback_paused', 'updating'])(
  'leaves an update in the state %s alone',
  async (State) => {
    swarm.add('db', { mounts }).UpdateStatus = { State }
    expect(await pin('node1')).toMatch(/^refused/)
  },
)

it('returns a service whose paused update has no task left to replace', async () => {
  addStray().UpdateStatus = { State: 'paused' }
  expect(await pin('node2')).toMatch(/^converged/)
})

it('does not resume a paused update that still has an old task', async () => {
  addStray().UpdateStatus = { State: 'paused' }
  swarm.onRequest = ({ query }) => JSON.stringify(query).includes('_up-to-date') && swarm.tasks.pop()
  expect(await pin('node1')).toContain('would resume it')
})

it('leaves a service to the backup that stopped it', async () => {
  addStray()
  const replicaJournal = { ...context().tools.replicaJournal, findOriginal: () => 1 }
  await expect(pinServices(toAction('node2'), context({ replicaJournal }))).rejects.toThrow('being changed')
})

it('does not overwrite a concurrent change', async () => {
  swarm.add('db', { mounts })
  swarm.onRequest = ({ path }) => path === '/tasks' && swarm.scale('db', 2)
  expect(await pin('node1')).toBe('refused: db changed in the meantime.')
})

it('fails if the service does not start with its data', async () => {
  addStray()
  swarm.canStart = () => false
  expect(await pin('node2')).toMatch(/^failed/)
})

it('reports one failure among many, and undoes only the other pins', async () => {
  for (const name of ['db', 'wiki']) swarm.add(name, { mounts })
  swarm.onRequest = ({ path }) => {
    if (path === '/services/id-wiki/update') throw new DockerApiError(400, 'invalid mount')
  }
  const accepted = pinServices(toAction('node1', ['db', 'wiki'], true), context())
  expect(await swarm.run(accepted)).toMatch(/^failed: .*invalid mount.* 1 of 2 services/)
  expect((await accepted).undo).toEqual({ kind: 'service.unpin', pins: toAction('node1').pins })
})

it('does not undo a newer pin to another node', async () => {
  swarm.add('db', { mounts, constraints: ['node.hostname==node1'] })
  const undo = pinServices({ kind: 'service.unpin', pins: toAction('node2').pins }, context())
  await expect(undo).rejects.toThrow('pinned to another node')
})

it('confirms local data, unless the node reports a share', async () => {
  swarm.node1.addVolume('nas', { type: 'nfs', device: ':/data', o: 'addr=127.0.0.1' })
  swarm.node1.paths.set('/mnt/nas', { fileSystem: 'nfs4' })
  const services = { db: volume('data'), external: volume('nas'), bind: folder('/mnt/nas') }
  for (const [name, mount] of Object.entries(services)) swarm.add(name, { mounts: [mount] })
  const { tools, signal } = context()
  const { pins } = toAction('node1', Object.keys(services))
  const confirm = () => confirmLocalData(pins, swarm.state(), (id) => tools.nodeHost(id, signal), signal)
  expect(await confirm()).toEqual(['db'])
  swarm.node1.isReachable = false
  expect(await confirm()).toHaveLength(3)
})
