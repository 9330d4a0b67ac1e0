import { expect, test } from 'vitest'
import { clusterHealth } from '#core/state/health/health.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { requirementsOf, byId, nodeOf, serviceOf, taskOf } from '#testing/services/swarmFixtures.ts'
import { backupAt } from '#testing/backups/backupFixture.ts'
import { computeCoverage, findDataNodes, findNewestBackups, withoutOutdated } from './coverage.ts'
import { databaseStorage } from '../databases/databaseImages.ts'

const withVolumes = (...volumes: string[]) =>
  requirementsOf({
    ContainerSpec: { Mounts: volumes.map((Source) => ({ Type: 'volume', Source, Target: `/${Source}` })) },
  })
/** A PostgreSQL service whose data folder is in the volume `data`. */
const postgres = (name: string, data: string, ...others: string[]) => {
  const Mounts = [{ Type: 'volume', Source: data, Target: '/var/lib/postgresql/data' }]
  const database = databaseStorage({ TaskTemplate: { ContainerSpec: { Image: 'postgres:16', Mounts } } })
  return serviceOf(name, { ...withVolumes(data, ...others), ...(database === null ? {} : { database }) })
}
const backup = (kind: 'volume' | 'postgres', name: string, createdAt: string) => ({
  dataId: kind === 'volume' ? `volume:${name}@node1` : `database:${name}`,
  kind,
  name,
  createdAt,
})

test('reports the oldest of a service’s latest backups, and lists services without a backup in one warning', () => {
  const services = byId([
    postgres('db', 'pg'),
    postgres('archiving', 'pg2', 'wal'),
    serviceOf('web', withVolumes('uploads', 'sessions')),
    serviceOf('wiki', withVolumes('pages')),
    serviceOf('scratch', { ...withVolumes('tmp'), labels: { 'swarmdeck.backup': 'false' } }),
    serviceOf('proxy'),
  ])
  const backups = computeCoverage({ services, nodes: new Map() }, new Map(), [
    backup('postgres', 'db', '2026-12-22T03:00:00Z'),
    backup('postgres', 'db', '2026-12-23T03:00:00Z'),
    backup('postgres', 'archiving', '2026-12-23T03:00:00Z'),
    backup('volume', 'uploads', '2026-12-23T03:00:00Z'),
    backup('volume', 'sessions', '2026-12-21T03:00:00Z'),
  ])
  expect([...backups]).toEqual([
    ['id-db', '2026-12-23T03:00:00Z'],
    ['id-archiving', null],
    ['id-web', '2026-12-21T03:00:00Z'],
    ['id-wiki', null],
  ])
  const state = { ...emptyClusterState({ state: 'idle' }), synced: true, services, backups }
  const findingTexts = ({ ongoing }: ReturnType<typeof clusterHealth>) =>
    ongoing.filter(({ kind }) => kind === 'notBackedUp').map(({ text }) => text)
  expect(findingTexts(clusterHealth(state))).toEqual([expect.stringMatching(/archiving.*wiki/)])
  expect(findingTexts(clusterHealth({ ...state, backups: null }))).toEqual([])
  expect(findingTexts(clusterHealth({ ...state, backups: null, outdatedBackups: ['id-web'] }))).toEqual([
    'there is no recent data backup for web',
  ])
})

test.each([
  ['volume:uploads@node1', ['node1'], true],
  ['volume:uploads@id-node1', ['node1'], true],
  ['volume:uploads@node1', ['node2'], false],
  ['volume:uploads@node1', ['node1', 'node2'], false],
  ['share:nas:/uploads', ['node1', 'node2'], true],
])('a backup of %s covers a service on %j, also after the service stops: %s', (dataId, hosts, isCovered) => {
  const state = {
    services: byId([serviceOf('web', withVolumes('uploads'))]),
    nodes: byId([nodeOf('node1'), nodeOf('node2')]),
    tasks: byId(hosts.map((host, index) => taskOf(`web.${index + 1}`, host))),
  }
  const backups = [{ ...backup('volume', 'uploads', '2026-12-23T03:00:00Z'), dataId }]
  const running = findDataNodes(state)
  for (const nodes of [running, findDataNodes({ ...state, tasks: new Map() }, running)])
    expect(computeCoverage(state, nodes, backups).get('id-web') !== null).toBe(isCovered)
})

test('picks the newest usable backup that belongs to this swarm', () => {
  const copies = [
    backupAt('2026-12-24T03:00:00Z', { swarmId: 'swarm2' }),
    backupAt('2026-12-23T03:00:00Z', { fileProblem: 'missing' }),
    backupAt('2026-12-21T03:00:00Z'),
    backupAt('2026-12-22T03:00:00Z', { destination: 's3' }),
  ]
  expect(findNewestBackups(copies, { swarmId: 'swarm1', name: 'prod' })).toEqual([
    { dataId: 'volume:uploads@node4', kind: 'volume', name: 'uploads', createdAt: '2026-12-22T03:00:00Z' },
  ])
})

test('a host folder is covered by its own backup or that of a folder above it, unless a rule leaves it out', () => {
  const withFolder = (name: string, Source: string) =>
    serviceOf(
      name,
      requirementsOf({ ContainerSpec: { Mounts: [{ Type: 'bind', Source, Target: '/data' }] } }),
    )
  const services = byId([
    withFolder('web', '/srv/shop/uploads'),
    withFolder('wiki', '/srv/shopping'),
    withFolder('linked', '/srv/shop/media'),
    withFolder('player', '/srv/media/films'),
  ])
  const hostPath = { path: '/srv/shop', isFile: false, excluded: [{ path: 'media' }] }
  const backups = findNewestBackups([backupAt('2026-12-23T03:00:00Z', { name: '/srv/shop', hostPath })], {
    swarmId: 'swarm1',
    name: 'prod',
  })
  expect([...computeCoverage({ services, nodes: new Map() }, new Map(), backups, ['/srv/media'])]).toEqual([
    ['id-web', '2026-12-23T03:00:00Z'],
    ['id-wiki', null],
    ['id-linked', null],
  ])
})

test('a volume with the name of a database does not count as its dump', () => {
  const state = { services: byId([postgres('db', 'pg')]), nodes: new Map() }
  const coverage = computeCoverage(state, new Map(), [backup('volume', 'db', '2026-12-22T03:00:00Z')])
  expect([...coverage.values()]).toEqual([null])
})

test('an old backup counts only if a schedule covers its data', () => {
  const state = { services: byId([serviceOf('web', { ...withVolumes('uploads'), stack: 'shop' })]) }
  const backups = [
    backup('volume', 'uploads', '2020-01-01T00:00:00Z'),
    backup('postgres', 'db', new Date().toISOString()),
  ]
  expect(withoutOutdated(backups, [{ sources: [], stack: 'shop' }], state)).toEqual(backups)
  expect(withoutOutdated(backups, [{ sources: [], stack: 'wiki' }], state)).toEqual(backups.slice(1))
})
