import { describe, expect, it } from 'vitest'
import { databaseStorage } from '#shared/databases/databaseStorage.ts'
import { AppError } from '#shared/errors.ts'
import { nodeOf } from '#testing/services/swarmFixtures.ts'
import { bindOptions } from '#shared/storage/hostPaths.ts'
import { groupByVolume } from '../../storage/mounts/serviceMounts.ts'
import { findCurrentVolume, findDatabaseVolume, findVolumeInUse } from './restoreTarget.ts'

const outcome = (result: string | AppError): string => (result instanceof AppError ? result.code : result)

describe('finding the target volume of a file backup', () => {
  const backup = {
    name: 'files',
    service: 'web',
    volume: { name: 'files', driver: 'local', options: {}, labels: {} },
  }
  const recorded = { ...backup, mounts: [{ service: 'web', target: '/files' }] }
  const mounts = (targets: Record<string, string>) =>
    groupByVolume(
      Object.entries(targets).map(([volume, target]) => ({
        volume,
        by: { id: 'web', name: 'web', stack: null, target, readOnly: false, options: {}, passwordMark: '' },
      })),
    )
  it.each([
    ['is the same volume while it is mounted', recorded, { files: '/other', next: '/files' }, 'files'],
    ['is the volume at the recorded target', recorded, { logs: '/logs', next: '/files' }, 'next'],
    ['is unknown if that target is gone', recorded, { logs: '/logs' }, 'input.invalid'],
    [
      'is the only mounted volume if its name derives from the original',
      backup,
      { 'files-2': '/files' },
      'files-2',
    ],
    ['is unknown if the only volume may be unrelated', backup, { logs: '/logs' }, 'input.invalid'],
    ['is unknown among several', backup, { 'files-2': '/a', 'files-3': '/b' }, 'input.invalid'],
  ])('%s', (_, manifest, targets, expected) =>
    expect(outcome(findCurrentVolume(manifest, mounts(targets), true))).toBe(expected),
  )
  it('uses the original volume if the service no longer exists', () =>
    expect(findCurrentVolume(recorded, mounts({}), false)).toBe('files'))
})

it('restores a MongoDB dump into the volume at /data/db, even if /data/configdb comes first', () => {
  const Mounts = ['configdb', 'db'].map((Source) => ({ Type: 'volume', Source, Target: `/data/${Source}` }))
  const storage = databaseStorage({ TaskTemplate: { ContainerSpec: { Image: 'mongo:8', Mounts } } })
  expect(storage && findDatabaseVolume('mongo', storage)).toBe('db')
})

describe('choosing the node for an in-place restore', () => {
  const held = (hostname: string) => ({ node: nodeOf(hostname), driver: 'local', options: {}, holders: [] })
  const usage = {
    volume: 'files',
    origin: 'node2',
    taskNodeIds: new Set<string>(),
  }
  const both = { instances: [held('node2'), held('node3')], unreachable: [], liveNodes: [] }
  it('uses the node where the service runs, not where the backup was made', () =>
    expect(findVolumeInUse(both, { ...usage, taskNodeIds: new Set(['id-node3']) }).node.hostname).toBe(
      'node3',
    ))
  it('uses the live copy of a stopped service', () =>
    expect(findVolumeInUse({ ...both, liveNodes: ['id-node3'] }, usage).node.hostname).toBe('node3'))
  it('does not choose an outdated volume while the service runs on an unreachable node', () => {
    const unreachable = [{ node: nodeOf('node3'), error: new AppError('timeout', 'No response.') }]
    const context = { instances: [held('node2')], unreachable, liveNodes: ['id-node3'] }
    expect(() => findVolumeInUse(context, usage)).toThrow('is on node3, which cannot be reached')
    expect(() => findVolumeInUse(context, { ...usage, taskNodeIds: new Set(['id-node3']) })).toThrow(
      expect.objectContaining({ code: 'input.invalid' }),
    )
  })
  it('prefers the node of the backup, and does not guess between other nodes', () => {
    expect(findVolumeInUse({ ...both, instances: both.instances.toReversed() }, usage).node.hostname).toBe(
      'node2',
    )
    expect(() => findVolumeInUse(both, { ...usage, origin: 'node1' })).toThrow('each have a volume')
  })
  it('uses the node on which a container has the volume', () => {
    const holders = [{ id: 'a', name: 'a', imageId: '', running: true, task: false, copy: false }]
    const instances = [held('node2'), { ...held('node3'), holders }]
    expect(findVolumeInUse({ ...both, instances }, usage).node.hostname).toBe('node3')
  })
  it('does not take two shares with the same volume name for one', () => {
    const instances = ['node3', 'node2'].map((name) => ({
      ...held(name),
      options: { type: 'nfs', o: 'addr=nas', device: `:/${name}` },
    }))
    expect(findVolumeInUse({ ...both, instances }, usage).node.hostname).toBe('node2')
  })
  it('treats the same host path on two nodes as different data, unless it is shared', () => {
    const instances = ['node3', 'node2'].map((name) => ({ ...held(name), ...bindOptions('/srv/app') }))
    const find = (isShared: boolean) => findVolumeInUse({ ...both, instances }, { ...usage, isShared })
    expect([find(false).node.hostname, find(true).node.hostname]).toEqual(['node2', 'node3'])
  })
})
