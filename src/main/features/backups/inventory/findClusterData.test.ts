import { describe, expect, it } from 'vitest'
import { taskOf } from '#testing/services/swarmFixtures.ts'
import { inventory, NFS_OPTIONS, service, volume } from '#testing/backups/servicesAndVolumesFixture.ts'
import { isCache } from '#shared/databases/isCache.ts'
import { findData, findUnsupported } from './findClusterData.ts'
import { createScratchName } from '#core/containers/scratchContainers.ts'

const postgres = { image: 'postgres:16.4@sha256:1' }
const off = { labels: { 'swarmdeck.backup': 'false' } }
const exited = (name: string | null) => ({
  users: [{ container: 'c', name: 'c', service: name, running: false }],
})

function found(...args: Parameters<typeof inventory>) {
  const { state, volumes } = inventory(...args)
  return findData(state, volumes)
}
const names = (...args: Parameters<typeof inventory>): string[] =>
  found(...args).map(({ kind, name, node }) => `${kind} ${name} ${node}`)

describe('findData', () => {
  it('lists each database once, without its data volume, and each volume in use', () => {
    const data = found(
      [
        service('db', ['pgdata:/var/lib/postgresql/data', 'exports:/exports'], {
          ...postgres,
          stack: 'shop',
        }),
        service('web', ['uploads:/data']),
      ],
      [
        volume('pgdata', 'node2', ['db']),
        volume('exports', 'node2', ['db']),
        volume('uploads', 'node1', ['web']),
        volume('unused', 'node1'),
        volume('a'.repeat(64), 'node1', ['web']),
      ],
    )
    expect(data).toMatchObject([
      { kind: 'postgres', name: 'db', node: 'node2', stack: 'shop', version: '16.4', sizeBytes: 10 },
      { source: { kind: 'volume', volume: 'exports', node: 'node2' }, services: ['db'] },
      { source: { kind: 'volume', volume: 'uploads', node: 'node1' }, services: ['web'], version: null },
    ])
  })

  it("includes a second volume below the database's folder", () => {
    const mounts = ['archive:/var/lib/postgresql/archive', 'data:/var/lib/postgresql/data']
    const volumes = [volume('archive', 'node1', ['db']), volume('data', 'node1', ['db'])]
    expect(names([service('db', mounts, postgres)], volumes)).toEqual([
      'postgres db node1',
      'volume archive node1',
    ])
  })

  it('includes the volumes of a database with several tasks, because a dump reads only one', () => {
    const cache = service('cache', ['keys:/data'], { image: 'redis:7', mode: { kind: 'global' } })
    const volumes = [volume('keys', 'node1', ['cache']), volume('keys', 'node2', ['cache'])]
    expect(names([cache], volumes)).toEqual(['redis cache node1', 'volume keys node1', 'volume keys node2'])
  })

  it("includes another service's volume on another node, even if it is named like a database's volume", () => {
    const services = [
      service('db', ['data:/var/lib/postgresql/data'], postgres),
      service('web', ['data:/data']),
    ]
    const volumes = [volume('data', 'node1', ['db']), volume('data', 'node2', ['web'])]
    expect(names(services, volumes)).toEqual(['postgres db node1', 'volume data node2'])
  })

  it('ignores stale volumes that a task left on another node', () => {
    const on = [volume('uploads', 'node1', ['web']), volume('uploads', 'node2', [], exited('web'))]
    const services = [service('web', ['uploads:/data'])]
    expect(found(services, on).map(({ node }) => node)).toEqual(['node1'])
    const stopped = on.map((each) => ({ ...each, users: [] }))
    expect(found(services, stopped).map(({ node }) => node)).toEqual(['node1', 'node2'])
  })

  it('includes volumes of standalone containers, and lists a share once', () => {
    const nfs = { options: NFS_OPTIONS }
    const volumes = [
      volume('compose_data', 'node1', [], exited(null)),
      volume('share', 'node1', ['web'], nfs),
      volume('share', 'node2', ['web'], nfs),
    ]
    expect(found([], volumes)).toMatchObject([
      { name: 'compose_data', share: null },
      { name: 'share', share: 'nas:/srv' },
    ])
  })

  it('ignores a volume that a restore is writing to', () => {
    const users = [{ container: 'c1', name: createScratchName(), service: null, running: true }]
    expect(found([], [volume('db-before', 'node1', [], { users })])).toEqual([])
  })

  it('marks data as excluded if the volume or all of its services have the label', () => {
    const data = found(
      [
        service('web', ['cache:/cache', 'shared:/shared'], off),
        service('api', ['shared:/shared', 'scratch:/tmp']),
      ],
      [
        volume('cache', 'node1', ['web']),
        volume('shared', 'node1', ['web', 'api']),
        volume('scratch', 'node1', ['api'], off),
      ],
    )
    expect(data.map(({ name, excluded }) => [name, excluded])).toEqual([
      ['cache', true],
      ['scratch', true],
      ['shared', false],
    ])
  })
})

it('lists the mounts that hold data but cannot be backed up', () => {
  const declared = { container: 'c', name: 'web.1', service: 'web', running: true, target: '/declared' }
  const { state, volumes, mounts } = inventory(
    [
      service('web', [
        '/srv/docs:/docs',
        '/srv/{{.Task.Slot}}:/slot',
        ':/cache',
        'named:/named',
        '/var/run/docker.sock:/var/run/docker.sock',
        { Type: 'tmpfs', Target: '/tmp' },
      ]),
      service('db', ['/srv/pg:/var/lib/postgresql/data'], postgres),
      service('mongo', ['mongo:/data/db', ':/data/configdb'], { image: 'mongo:8' }),
      service('logs', ['/var/log:/log', ':/buffer'], off),
    ],
    [volume('a'.repeat(64), 'node1', [], { users: [declared] })],
    { tasks: [taskOf('db.1', 'node1')] },
  )
  expect(findUnsupported(state, volumes, mounts)).toMatchObject([
    { service: 'logs', kind: 'anonymous', excluded: true },
    { service: 'web', kind: 'anonymous', target: '/cache', source: null },
    { service: 'web', kind: 'anonymous', target: '/declared' },
    { service: 'web', kind: 'bind', target: '/slot', source: '/srv/{{.Task.Slot}}', excluded: false },
  ])
})

it.each([
  ['redis:7', [], {}, true],
  ['redis:7', ['data:/data'], { 'swarmdeck.data.disposable': '/data' }, true],
  ['redis:7', ['data:/data'], {}, false],
  ['postgres:16', [], {}, false],
])('%s with the mounts %j and the labels %j is a cache: %s', (image, mounts, labels, expected) => {
  expect(isCache(service('db', mounts, { image, labels }).model)).toBe(expected)
})
