// Tests the end of a migration of the volume `data`, which `db` mounts, to `new`.
import { beforeEach, expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { MemorySwarm, volume } from '#testing/engine/memorySwarm.ts'
import * as containers from '#core/containers/runContainer.ts'
import { migrateVolume } from './migrateVolume.ts'
import type { MigrateAction } from './migrationPlan.ts'

let swarm: MemorySwarm
let bodies: unknown[]
const followMove = vi.fn(() => [])
beforeEach(() => {
  swarm = new MemorySwarm()
  swarm.add('db', { mounts: [volume('data'), volume('logs', { Target: '/logs' })] })
  bodies = []
  followMove.mockClear()
  vi.spyOn(containers, 'runContainer').mockImplementation(async function* (_, body) {
    yield { detail: '' }
    bodies.push(body)
    swarm.record('copy')
    return { status: 0, output: '' }
  })
})

function migrate(changes: Partial<MigrateAction> = {}, tools = {}): Promise<string> {
  const target = { name: 'new', driver: 'local', options: {}, labels: {} }
  const options = { copy: true, image: 'busybox', stopFirst: true, removeOld: true, stackFile: false }
  const action = { kind: 'volume.migrate', volume: 'data', ...target, ...options, ...changes } as const
  return swarm.run(migrateVolume(action, swarm.context({ followMove, ...tools })))
}
const volumes = () => [...swarm.node1.volumes.keys()]

it('verifies a read-only copy, and removes the old volume last', async () => {
  expect(await migrate()).toMatch(/^converged/)
  expect(swarm.events.join(', ')).toBe(
    'stop db, exit db, create volume new on node1, copy, start db on node1, remove volume data on node1',
  )
  const Mounts = [
    { Source: 'data', ReadOnly: true },
    { Source: 'new', VolumeOptions: { NoCopy: true } },
  ]
  expect(bodies).toMatchObject([
    { config: { Cmd: expect.arrayContaining(['verify']) }, hostConfig: { Mounts } },
  ])
  expect(swarm.spec('db').TaskTemplate.ContainerSpec?.['Mounts']).toMatchObject([
    { Source: 'new' },
    { Source: 'logs' },
  ])
  expect(followMove.mock.calls).toMatchObject([[{ from: 'data', to: 'new', isOldInUse: false }]])
})

it('reports that the backup rules of the always-on host could not be updated', async () => {
  expect(await migrate({}, { followMoveOnHost: async () => ['server is away.'] })).toBe(
    'converged: db now uses new. server is away',
  )
})

it('keeps a running service on its node, and keeps the old volume unless its removal is requested', async () => {
  await migrate({ removeOld: false, stopFirst: false })
  expect([swarm.locate('db'), volumes()]).toEqual(['node1', ['data', 'logs', 'new']])
})

it('keeps backing up the old volume while a service may use it', async () => {
  swarm.add('worker', { mounts: [volume('data')] })
  swarm.canStart = ({ Name }) => Name === 'db'
  expect(await migrate({ stopFirst: false })).toMatch(/^failed: worker is not running/)
  expect(followMove.mock.calls).toMatchObject([[{ isOldInUse: true }], [{ isOldInUse: true }]])
  expect(volumes()).toContain('data')
})

it('keeps the old volume if a stopped service fails after its first start', async () => {
  swarm.on('start db on node1', () => swarm.pins.clear())
  swarm.onRequest = () => {
    const service = swarm.services.get('id-db')
    if (service && swarm.events.includes('start db on node1')) service.UpdateStatus = { State: 'paused' }
  }
  expect(await migrate()).toMatch(/^failed: db is not running with the new volume/)
  expect(volumes()).toContain('data')
})

it('changes nothing if the preflight refuses', async () => {
  const preflight = () => Promise.reject(new AppError('data.atRisk', 'Refused.'))
  expect([await migrate({}, { preflight }), swarm.events]).toEqual(['refused: Refused.', []])
})

it('refuses to migrate a volume to itself', async () => {
  expect(await migrate({ name: 'data', copy: false })).toMatch(/^refused: .* different name/)
})
