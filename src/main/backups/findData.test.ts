import { describe, expect, it } from 'vitest'
import type { ClusterData } from '../../shared/model/backup.ts'
import type { Service } from '../../shared/model/service.ts'
import { byId, manager, serviceOf, taskOf } from '../services/sceneFixture.ts'
import { emptyClusterState } from '../live/clusterState.ts'
import { groupVolumes } from '../storage/groupVolumes.ts'
import { byVolume, volumeMounts } from '../storage/serviceMounts.ts'
import { databaseOf } from './databaseImages.ts'
import { findData } from './findData.ts'
import { scratchName } from './scratch.ts'

const nodes = byId([manager('node1'), manager('node2')])
const shop = { stack: 'shop' }

/** @param runs the services whose containers run with it @param left those of ended tasks */
const volume = (name: string, node: string, runs: string[] = [], more: object = {}, left: string[] = []) => ({
  name,
  nodeId: `id-${node}`,
  hostname: node,
  driver: 'local',
  options: {},
  passwordMark: '',
  clusterId: null,
  labels: {},
  mountpoint: '',
  createdAt: null,
  sizeBytes: 10,
  users: [...runs, ...left].map((service) => ({
    container: service,
    name: service,
    service: service === 'compose' ? null : service,
    running: runs.includes(service),
  })),
  ...more,
})
const mounts = (service: string, ...places: string[]) => ({
  ID: `id-${service}`,
  Spec: {
    Name: service,
    TaskTemplate: {
      ContainerSpec: {
        Mounts: places.map((place) => {
          const [Source, Target] = place.split(':')
          return { Type: 'volume', Source, Target }
        }),
      },
    },
  },
})

function found(
  services: readonly Service[],
  specs: object[],
  on: Array<ReturnType<typeof volume>>,
): ClusterData[] {
  const state = {
    ...emptyClusterState({ state: 'idle' }),
    nodes,
    services: byId(services),
    tasks: byId([taskOf('db.1', 'node2'), taskOf('web.1', 'node1')]),
  }
  return findData(state, groupVolumes(on, byVolume(specs.flatMap(volumeMounts)), state))
}

describe('the data of a cluster', () => {
  it('is each database once, without its own volume, and each volume in use', () => {
    const data = found(
      [serviceOf('db', { image: 'postgres:16.4@sha256:1', ...shop }), serviceOf('web', shop)],
      [mounts('db', 'pgdata:/var/lib/postgresql/data', 'exports:/exports'), mounts('web', 'uploads:/data')],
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

  it('is where it is used now, not where a task left it', () => {
    const on = [volume('uploads', 'node1', ['web']), volume('uploads', 'node2', [], {}, ['web'])]
    const spec = [mounts('web', 'uploads:/data')]
    expect(found([serviceOf('web')], spec, on).map(({ node }) => node)).toEqual(['node1'])
    const stopped = on.map((each) => ({ ...each, users: [] }))
    expect(found([serviceOf('web')], spec, stopped).map(({ node }) => node)).toEqual(['node1', 'node2'])
  })

  it('is that of containers, too, and of a share once', () => {
    const nfs = { options: { type: 'nfs', device: ':/srv', o: 'addr=10.0.0.5' } }
    const data = found(
      [],
      [],
      [
        volume('compose_data', 'node1', [], {}, ['compose']),
        volume('share', 'node1', ['web'], nfs),
        volume('share', 'node2', ['web'], nfs),
      ],
    )
    expect(data.map(({ name, node }) => `${name} ${node}`)).toEqual(['compose_data node1', 'share node1'])
  })

  it('is not the volume that a restore is filling', () => {
    const users = [{ container: 'c1', name: scratchName(), service: null, running: true }]
    expect(found([], [], [volume('db-before', 'node1', [], { users })])).toEqual([])
  })

  it('is excluded by a label of the volume, or of all services that use it', () => {
    const off = { labels: { 'swarmdeck.backup': 'false' } }
    const data = found(
      [serviceOf('web', off), serviceOf('api')],
      [mounts('web', 'cache:/cache', 'shared:/shared'), mounts('api', 'shared:/shared', 'scratch:/tmp')],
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

describe('the database of an image', () => {
  it.each([
    ['postgres:16', 'postgres'],
    ['registry.lab:5000/team/postgis:15-3.4@sha256:0', 'postgres'],
    ['bitnami/mariadb', 'mysql'],
    ['mongo:7', 'mongodb'],
    ['valkey/valkey:8', 'redis'],
    ['prometheuscommunity/postgres-exporter', null],
    ['mongo-express', null],
  ])('%s: %s', (image, kind) => expect(databaseOf(image)).toBe(kind))

  it('can be named by a label', () => {
    expect(databaseOf('acme/store:3', { 'swarmdeck.backup': 'postgres' })).toBe('postgres')
    expect(databaseOf('postgres:16', { 'swarmdeck.backup': 'false' })).toBe('postgres')
    expect(databaseOf('postgres:16', { 'swarmdeck.backup': 'volume' })).toBeNull()
  })
})
